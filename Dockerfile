# An Odradek node that can replace apache/kafka, cp-kafka and bitnami/kafka: see
# docs/deploy/replace_image.md.

FROM node:26-bookworm-slim AS build
WORKDIR /build
COPY . .
RUN npm ci --ignore-scripts --no-audit --no-fund && node scripts/packaging/build.ts
# Keeps the published packages and their locked dependencies.
RUN npm prune --ignore-scripts --no-audit --no-fund --omit=dev && \
    rm -rf node_modules/@odradek node_modules/.[a-z]* && \
    mv dist/package/node_modules/@odradek node_modules/
RUN mkdir -p /opt/kafka/bin && \
    for name in $(node -p 'Object.keys(require("./packages/cli/package.json").bin).join(" ")'); do \
      ln -s /opt/odradek/node_modules/@odradek/cli/launcher/odradek.mjs /opt/kafka/bin/$name; \
    done

FROM node:26-bookworm-slim AS runtime
# Health checks use nc. /bin/sh becomes bash, as in cp-kafka: dash would drop variables with a hyphen
# in their name, such as those for SCRAM-SHA-512.
RUN apt-get update -qq && \
    apt-get install -y -qq --no-install-recommends libgssapi-krb5-2 netcat-openbsd && \
    rm -rf /var/lib/apt/lists/* && ln -sf bash /bin/sh

FROM runtime
COPY --from=build /build/node_modules /opt/odradek/node_modules
# LICENSE, NOTICE and sbom.cdx.json.
COPY --from=build /build/dist/image /opt/odradek
COPY --from=build /opt/kafka/bin /opt/kafka/bin
COPY docker /etc/kafka/docker
# The start script and probes that the Strimzi operator runs.
COPY docker/strimzi /opt/kafka
ENV PATH=/opt/kafka/bin:$PATH NODE_COMPILE_CACHE=/opt/odradek/cache ODRADEK_START_DIR=/var/lib/kafka
# The replay cache of Kerberos. This directory is writable even on a read-only file system.
ENV KRB5RCACHEDIR=/dev/shm
RUN /etc/kafka/docker/install
# Mount points of docker-compose.secure.yml: a new volume takes the owner of its mount point.
RUN for name in controller-1 controller-2 controller-3 broker-1 broker-2 broker-3 \
        node-1 node-2 node-3 prometheus; do \
      mkdir -p /etc/kafka/volumes/$name && chown 1000:1000 /etc/kafka/volumes/$name; \
    done
USER 1000:1000
# Fills the compile cache, so that starts are fast even on a read-only file system.
RUN /etc/kafka/docker/warm
VOLUME /var/lib/kafka/data
EXPOSE 9092 9404
HEALTHCHECK --interval=10s --timeout=10s --start-period=60s CMD ["/etc/kafka/docker/health"]
CMD ["/etc/kafka/docker/run"]
