#!/bin/sh
# The Strimzi operator's entry point: starts a node with the configuration that the operator mounts.
home=$(dirname "$0")
config=$home/custom-config
exec "$home/bin/odradek" start "$config/server.config" \
  --override "cluster.id=$(cat "$config/cluster.id")" \
  --override odradek.format.enable=true \
  --override "odradek.format.release.version=$(cat "$config/metadata.version")" \
  --override "odradek.log.levels.file=$config/log4j2.properties" \
  --override odradek.state.listener=:8443,127.0.0.1:8080 "$@"
