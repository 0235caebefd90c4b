# An image of Okapi that starts with the variables, volumes and commands of the official zookeeper
# image, of Bitnami's and of Confluent's. docs/containers.md describes it. Build it in the root of a
# clone:
#
#   docker build -t okapi -f deploy/docker/Dockerfile .

ARG NODE_IMAGE=node:26-bookworm-slim

# With buildx, this stage must run on the target platform too, for LMDB's binary and V8's bytecode.
FROM ${NODE_IMAGE} AS build
WORKDIR /opt/okapi
COPY package.json package-lock.json tsconfig.base.json tsconfig.json ./
COPY protocol ./protocol
COPY lib ./lib
COPY security ./security
COPY storage ./storage
COPY election ./election
COPY subtree ./subtree
COPY history ./history
COPY backup ./backup
COPY config ./config
COPY health ./health
COPY server ./server
COPY client ./client
COPY vip ./vip
COPY cli ./cli
COPY console ./console
COPY scripts ./scripts
RUN npm ci --ignore-scripts && npm run build && npm prune --omit=dev --ignore-scripts \
  && rm -f node_modules/jute-ts node_modules/.bin/jute-ts \
  && find dist client/dist -type f ! -name '*js' ! -path 'dist/cli/bundle/*' ! -path 'dist/ui/*' -delete

FROM ${NODE_IMAGE}
# Health checks of existing containers call nc, curl and wget. Users and groups of the images: 1000,
# and 1001:0. /bitnami and /var/lib/zookeeper must not exist here: they show that there is a volume.
RUN apt-get update \
  && apt-get install -y --no-install-recommends netcat-openbsd curl wget ca-certificates \
  && rm -rf /var/lib/apt/lists/* \
  && groupmod --new-name zookeeper node \
  && usermod --login zookeeper --home /data node \
  && mkdir -p /conf /data /datalog /logs /opt/bitnami/zookeeper/conf /opt/bitnami/scripts/zookeeper \
    /etc/kafka /etc/confluent/docker \
  && chown -R 1000:0 /conf /data /datalog /logs /opt/bitnami/zookeeper /etc/kafka \
  && chmod -R g+rwX /conf /data /datalog /logs /opt/bitnami/zookeeper /etc/kafka

WORKDIR /opt/okapi
COPY --from=build /opt/okapi/package.json ./package.json
COPY --from=build /opt/okapi/node_modules ./node_modules
# As in the package: the bundle with its entry file, the console, and the client.
COPY --from=build /opt/okapi/dist/cli/main.js ./dist/cli/main.js
COPY --from=build /opt/okapi/dist/cli/bundle ./dist/cli/bundle
COPY --from=build /opt/okapi/dist/ui ./dist/ui
COPY --from=build /opt/okapi/client/package.json ./client/package.json
COPY --from=build /opt/okapi/client/dist ./client/dist
COPY deploy/docker/bin ./cli/container/bin
COPY scripts/forward-signals.sh scripts/require-build.js ./scripts/
RUN bin=/opt/okapi/cli/container/bin bitnami=/opt/bitnami/scripts/zookeeper \
  && ln -s $bin/zkServer.sh $bin/zkCli.sh $bin/cub $bin/zookeeper-shell /usr/local/bin/ \
  && ln -s /opt/okapi/dist/cli/main.js /usr/local/bin/okapi \
  && chmod +x /opt/okapi/dist/cli/main.js \
  && ln -s $bin/docker-entrypoint.sh /docker-entrypoint.sh \
  && ln -s $bin/docker-entrypoint.sh /entrypoint.sh \
  && ln -s $bin/docker-entrypoint.sh $bitnami/entrypoint.sh \
  && ln -s $bin/zkServer.sh /run.sh \
  && ln -s $bin/zkServer.sh $bitnami/run.sh \
  && ln -s $bin/zkServer.sh $bitnami/healthcheck.sh \
  && mkdir /opt/bitnami/zookeeper/bin \
  && ln -s $bin/zkServer.sh $bin/zkCli.sh /opt/bitnami/zookeeper/bin/ \
  && ln -s $bin/zkServer.sh /usr/local/bin/zookeeper-server-start \
  && for name in run configure ensure launch; do \
    ln -s $bin/zkServer.sh /etc/confluent/docker/$name; done
# Commands for the official image call the scripts by the directory of a release.
RUN for home in $(seq -f /zookeeper-3.4.%g 8 14) $(seq -f /apache-zookeeper-3.5.%g-bin 5 10) \
    $(seq -f /apache-zookeeper-3.6.%g-bin 0 4) $(seq -f /apache-zookeeper-3.7.%g-bin 0 2) \
    $(seq -f /apache-zookeeper-3.8.%g-bin 0 7) $(seq -f /apache-zookeeper-3.9.%g-bin 0 7) \
    /apache-zookeeper-3.10.0-bin; do \
    mkdir -p $home && ln -s /opt/okapi/cli/container/bin $home/bin || exit; done
RUN install -d -o 1000 -g 0 -m 775 /run/okapi

# For scripts, as in the official image. The server ignores exactly this value.
ENV ZOO_CONF_DIR=/conf/.
# Relative paths must be on a volume. The entry point and the server link bin/ here.
WORKDIR /data
VOLUME ["/data", "/datalog", "/logs"]
# The console is at /ui/ on port 2181.
EXPOSE 2181 2888 3888 8080
# The check needs no quorum: Swarm publishes the name of a member only when that is healthy.
HEALTHCHECK --interval=15s --timeout=10s --start-period=30m CMD ["zkServer.sh", "health"]
ENTRYPOINT ["/docker-entrypoint.sh"]
CMD ["zkServer.sh", "start-foreground"]
