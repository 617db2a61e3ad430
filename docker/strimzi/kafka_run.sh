#!/bin/sh
# The Strimzi operator's entry point: starts a node with the configuration that the operator mounts.
home=$(dirname "$0")
config=$home/custom-config
# A Kafka resource with `metricsConfig` requests metrics on the pod's address, also with an authorizer.
if [ "${KAFKA_JMX_EXPORTER_ENABLED-}" = true ] || grep -q '^prometheus\.metrics\.reporter\.' "$config/server.config"; then
  grep -q '^odradek\.metrics\.listener' "$config/server.config" || set -- --override odradek.metrics.listener=:9404 "$@"
fi
exec "$home/bin/odradek" start "$config/server.config" \
  --override "cluster.id=$(cat "$config/cluster.id")" \
  --override odradek.format.enable=true \
  --override "odradek.format.release.version=$(cat "$config/metadata.version")" \
  --override "odradek.log.levels.file=$config/log4j2.properties" \
  --override odradek.state.listener=:8443,127.0.0.1:8080 "$@"
