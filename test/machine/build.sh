# `docker build` of both images, on the stand-in for their base image.

. /project/test/machine/docker.sh

build_images() {
  step 'Docker gets the base image, with the cache of npm'
  systemctl start docker
  cp $MADE/base/base.tar /srv
  tar -rf /srv/base.tar -C $MADE/npm_cache --transform 's,^cache,root/.npm,' cache
  docker import /srv/base.tar node:26-bookworm-slim
  mkdir /srv/clone
  cp -r /project/{.dockerignore,Dockerfile,*.json,bin,deploy,docs,scripts,src} /srv/clone

  step 'both images build'
  docker build --quiet -t "$IMAGE" /srv/clone
  docker build --quiet -t hyperbyte:influxdb --target influxdb /srv/clone

  for image in "$IMAGE" hyperbyte:influxdb; do
    step "$image serves"
    docker run -d --name built -p 8086:8086 -e HYPERBYTE_HTTP_INSECURE=true $image
    wait_for /ping
    ask 'CREATE DATABASE db'
    write 'm v=1'
    has_count 1
    docker rm -f built
  done
}
