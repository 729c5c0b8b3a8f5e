# docker build -t hyperbyte:0.10.0 .
# docker build -t hyperbyte:influxdb --target influxdb .
FROM node:26-bookworm-slim AS build
WORKDIR /opt/hyperbyte
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts
COPY tsconfig.json ./
COPY bin bin
COPY scripts scripts
COPY src src
RUN npm run build && npm prune --omit=dev --ignore-scripts

FROM node:26-bookworm-slim AS program
# The kernel drops a signal for process 1 until that has a handler. With an init, a stop also works while Node.js itself starts.
RUN apt-get update && apt-get install -y --no-install-recommends tini && rm -rf /var/lib/apt/lists/*
COPY --from=build /opt/hyperbyte/package.json /opt/hyperbyte/oclif.manifest.json /opt/hyperbyte/
COPY --from=build /opt/hyperbyte/bin /opt/hyperbyte/bin
COPY --from=build /opt/hyperbyte/bundle /opt/hyperbyte/bundle
COPY --from=build /opt/hyperbyte/node_modules /opt/hyperbyte/node_modules

# Replaces the images influxdb:1.8 and influxdb:2; see docs/migrate/influxdb-image.md and influxdb-2.md.
FROM program AS influxdb
# Health checks of existing compose files call curl, wget or influx.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates curl wget \
  && rm -rf /var/lib/apt/lists/* \
  && for name in hyperbyte influx influxd influx_inspect; do ln -s /opt/hyperbyte/bin/influxdb-image.js /usr/local/bin/$name; done
COPY deploy/influxdb/hyperbyte.toml /etc/hyperbyte/
COPY deploy/influxdb/influxdb.conf /etc/influxdb/
# The entry tells by this copy whether a user has changed the file.
COPY deploy/influxdb/influxdb.conf /opt/hyperbyte/deploy/influxdb/
# These are not links, because a script that a user mounts over a link would replace its target.
COPY deploy/influxdb/entrypoint.sh deploy/influxdb/init-influxdb.sh /
ENV NODE_ENV=production \
  INFLUX_CONFIGS_PATH=/etc/influxdb2/influx-configs \
  HYPERBYTE_FROM_INFLUXDB=/var/lib/influxdb \
  HYPERBYTE_DATA_DIR=/var/lib/influxdb/hyperbyte
# /var/lib/influxdb2 must not exist here: the entry moves to that folder if a user has mounted it.
VOLUME /var/lib/influxdb
# influxdb:2 keeps the login of influx in this volume. Compose hands it to a new container only if that image declares it too.
VOLUME /etc/influxdb2
EXPOSE 8086
ENTRYPOINT ["tini", "-s", "--", "node", "/opt/hyperbyte/bin/influxdb-image.js"]
CMD ["influxd"]

# The last stage is the default image.
FROM program
# The group 0 may write, too: some clusters choose the user themselves, and always give it this group.
RUN ln -s /opt/hyperbyte/bin/run.js /usr/local/bin/hyperbyte \
  && install -d -o 10001 -g 0 -m 0770 /var/lib/hyperbyte
# An address without a host takes IPv4, and IPv6 where the container has it.
ENV NODE_ENV=production \
  HYPERBYTE_DATA_DIR=/var/lib/hyperbyte \
  HYPERBYTE_HTTP_BIND_ADDRESS=:8086
USER 10001:0
VOLUME /var/lib/hyperbyte
EXPOSE 8086 9086
ENTRYPOINT ["tini", "-s", "--", "node", "/opt/hyperbyte/bin/run.js"]
CMD ["serve"]
