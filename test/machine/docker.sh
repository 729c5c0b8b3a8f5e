# Functions of the scenarios with Docker.

IMAGE=hyperbyte:$VERSION

show_logs() { for id in $(docker ps -aq); do docker logs --tail 20 "$id"; done; }
compose() { docker-compose --progress quiet "$@"; }

load_image() {
  step 'Docker loads the image'
  systemctl start docker
  docker load --quiet --input "$MADE/images/$1.tar"
  cp $MADE/compose/env/bin/docker-compose /usr/local/bin
}

stop_during_start() {
  step "$1 stops right after its start, without being killed"
  docker run -d --name early --network none -e HYPERBYTE_HTTP_INSECURE=true "$1"
  docker stop -t 45 early
  has ' 0 143 ' " $(docker wait early) "
  docker rm early
}
