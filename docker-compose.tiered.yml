# Adds MinIO and tiered storage to the brokers of docker-compose.yml. See docs/operate/tiered_storage.md.
#
#   docker compose -f docker-compose.yml -f docker-compose.tiered.yml up -d --wait
#
# It is meant for trials: the password is public, so MinIO publishes no port, and its one volume
# holds the only copy of old records.

x-tiered: &tiered
  depends_on: { minio: { condition: service_healthy } }
  # Allows for the storage thread and its cache.
  mem_limit: 1g
  environment:
    KAFKA_REMOTE_LOG_STORAGE_SYSTEM_ENABLE: "true"
    KAFKA_RSM_CONFIG_STORAGE_S3_BUCKET_NAME: odradek
    KAFKA_RSM_CONFIG_STORAGE_S3_ENDPOINT_URL: http://minio:9000
    KAFKA_RSM_CONFIG_STORAGE_AWS_ACCESS_KEY_ID: &user odradek
    KAFKA_RSM_CONFIG_STORAGE_AWS_SECRET_ACCESS_KEY: &password odradek-secret

services:
  broker-1: *tiered
  broker-2: *tiered
  broker-3: *tiered
  node-1: *tiered
  node-2: *tiered
  node-3: *tiered

  minio:
    # Docker Hub has no official MinIO image, so this installs the package that the tests use.
    build:
      context: docker
      dockerfile_inline: |
        FROM mambaorg/micromamba:2.0.5
        USER root
        RUN micromamba create -y -p /opt/minio -c conda-forge minio-server
    # On a single drive, a top-level directory is a bucket.
    entrypoint: [sh, -c]
    command: ["mkdir -p /data/odradek && exec /opt/minio/bin/minio server /data"]
    environment:
      MINIO_ROOT_USER: *user
      MINIO_ROOT_PASSWORD: *password
      MINIO_BROWSER: "off"
      MINIO_UPDATE: "off"
    volumes: ["minio:/data"]
    healthcheck: { test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/9000"], interval: 5s, start_period: 1m }

volumes:
  minio:
