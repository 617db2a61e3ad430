# Two clusters of one node each, which can mirror each other. See docs/operate/mirroring.md.
#
#   docker compose -f docker-compose.mirror.yml up -d --wait
#   odradek mirror create primary --execute --bootstrap-server localhost:9192
#
# The primary is on localhost:9092, and the standby on localhost:9192. Neither has authentication.

name: odradek-mirror

x-node: &node
  image: odradek
  pull_policy: never
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 768m
  stop_grace_period: 45s
  healthcheck: { test: [CMD, odradek, health], interval: 5s, timeout: 10s, start_period: 30m }

x-settings: &settings
  KAFKA_NODE_ID: 1
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_LISTENERS: PLAINTEXT://:19092,HOST://:9092,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  # A client must not create a topic before its mirror exists.
  KAFKA_AUTO_CREATE_TOPICS_ENABLE: "false"

services:
  primary:
    <<: *node
    build: .
    pull_policy: missing
    environment:
      <<: *settings
      CLUSTER_ID: b2RyYWRlay1wcmltYXJ5LQ
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@primary:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://primary:19092,HOST://localhost:9092
      KAFKA_ODRADEK_MIRROR_LINKS: standby
      KAFKA_ODRADEK_MIRROR_STANDBY_BOOTSTRAP_SERVERS: standby:19092
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["primary:/var/lib/kafka/data"]

  standby:
    <<: *node
    environment:
      <<: *settings
      CLUSTER_ID: b2RyYWRlay1zdGFuZGJ5LQ
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@standby:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://standby:19092,HOST://localhost:9192
      KAFKA_ODRADEK_MIRROR_LINKS: primary
      KAFKA_ODRADEK_MIRROR_PRIMARY_BOOTSTRAP_SERVERS: primary:19092
    ports: ["127.0.0.1:9192:9092"]
    volumes: ["standby:/var/lib/kafka/data"]

volumes:
  primary:
  standby:
