# A production-like cluster: three controllers, three brokers in three racks, and Prometheus.
#
#   docker compose up -d --wait                             clients: localhost:9092, 9093, 9094
#   docker compose --profile dashboards up -d --wait        Grafana too, on http://localhost:3000
#   docker compose up -d --wait node-1 node-2 node-3        instead: three nodes in combined mode
#
# The web console is on http://localhost:9480.
# Clients in containers of the same network use broker-1:19092 (or node-1:19092).

name: odradek

x-node: &node
  image: odradek
  # Only the first service builds the image: concurrent builds of one tag conflict.
  pull_policy: never
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 45s
  # A readiness check for `up --wait`; the image's own health check tests liveness. The start period
  # allows for log recovery.
  healthcheck: { test: [CMD, odradek, health], interval: 5s, timeout: 10s, start_period: 30m }

x-cluster: &cluster
  CLUSTER_ID: b2RyYWRlay1jbHVzdGVyLQ
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CONTROLLER_QUORUM_VOTERS: 101@controller-1:9093,102@controller-2:9093,103@controller-3:9093

x-controller: &controller
  <<: *node
  mem_limit: 384m

x-controller-settings: &controller-settings
  <<: *cluster
  KAFKA_PROCESS_ROLES: controller
  KAFKA_LISTENERS: CONTROLLER://:9093

x-broker: &broker
  <<: *node
  mem_limit: 768m
  depends_on: [controller-1, controller-2, controller-3]

x-broker-settings: &broker-settings
  <<: *cluster
  KAFKA_PROCESS_ROLES: broker
  KAFKA_LISTENERS: PLAINTEXT://:19092,HOST://:9092
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_REPLICA_SELECTOR_CLASS: org.apache.kafka.common.replica.RackAwareReplicaSelector
  # The console has no TLS or sign-in here, so its ports are published on 127.0.0.1 only.
  KAFKA_ODRADEK_CONSOLE_LISTENER: ":9480"
  KAFKA_ODRADEK_CONSOLE_ALLOW_INSECURE: "true"
  KAFKA_ODRADEK_REACTORS: # passed through from the shell, if it is set there

x-combined: &combined
  <<: *node
  profiles: [small]
  mem_limit: 768m

x-combined-settings: &combined-settings
  <<: *broker-settings
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_LISTENERS: PLAINTEXT://:19092,HOST://:9092,CONTROLLER://:9093
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@node-1:9093,2@node-2:9093,3@node-3:9093

services:
  controller-1:
    <<: *controller
    build: .
    pull_policy: missing
    environment: { <<: *controller-settings, KAFKA_NODE_ID: 101 }
    volumes: ["controller-1:/var/lib/kafka/data"]
  controller-2:
    <<: *controller
    environment: { <<: *controller-settings, KAFKA_NODE_ID: 102 }
    volumes: ["controller-2:/var/lib/kafka/data"]
  controller-3:
    <<: *controller
    environment: { <<: *controller-settings, KAFKA_NODE_ID: 103 }
    volumes: ["controller-3:/var/lib/kafka/data"]

  broker-1:
    <<: *broker
    environment:
      <<: *broker-settings
      KAFKA_NODE_ID: 1
      KAFKA_BROKER_RACK: a
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker-1:19092,HOST://127.0.0.1:9092
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:9480:9480"]
    volumes: ["broker-1:/var/lib/kafka/data"]
  broker-2:
    <<: *broker
    environment:
      <<: *broker-settings
      KAFKA_NODE_ID: 2
      KAFKA_BROKER_RACK: b
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker-2:19092,HOST://127.0.0.1:9093
    ports: ["127.0.0.1:9093:9092", "127.0.0.1:9481:9480"]
    volumes: ["broker-2:/var/lib/kafka/data"]
  broker-3:
    <<: *broker
    environment:
      <<: *broker-settings
      KAFKA_NODE_ID: 3
      KAFKA_BROKER_RACK: c
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker-3:19092,HOST://127.0.0.1:9094
    ports: ["127.0.0.1:9094:9092", "127.0.0.1:9482:9480"]
    volumes: ["broker-3:/var/lib/kafka/data"]

  node-1:
    <<: *combined
    build: .
    pull_policy: missing
    environment:
      <<: *combined-settings
      KAFKA_NODE_ID: 1
      KAFKA_BROKER_RACK: a
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://node-1:19092,HOST://127.0.0.1:9092
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:9480:9480"]
    volumes: ["node-1:/var/lib/kafka/data"]
  node-2:
    <<: *combined
    environment:
      <<: *combined-settings
      KAFKA_NODE_ID: 2
      KAFKA_BROKER_RACK: b
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://node-2:19092,HOST://127.0.0.1:9093
    ports: ["127.0.0.1:9093:9092", "127.0.0.1:9481:9480"]
    volumes: ["node-2:/var/lib/kafka/data"]
  node-3:
    <<: *combined
    environment:
      <<: *combined-settings
      KAFKA_NODE_ID: 3
      KAFKA_BROKER_RACK: c
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://node-3:19092,HOST://127.0.0.1:9094
    ports: ["127.0.0.1:9094:9092", "127.0.0.1:9482:9480"]
    volumes: ["node-3:/var/lib/kafka/data"]

  prometheus:
    image: prom/prometheus:v3.13.5
    read_only: true
    mem_limit: 512m
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["./prometheus:/etc/prometheus:ro", "prometheus:/prometheus"]
    healthcheck:
      test: [CMD, promtool, query, instant, "http://localhost:9090", vector(1)]
      interval: 5s

  grafana:
    image: grafana/grafana:13.2.6
    profiles: [dashboards]
    read_only: true
    tmpfs: [/tmp]
    mem_limit: 512m
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      # An update unloads the bundled Prometheus plugin, and cannot replace it in a read-only image.
      GF_PLUGINS_PREINSTALL_AUTO_UPDATE: "false"
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./grafana/provisioning:/etc/grafana/provisioning:ro
      - ./grafana/dashboards:/var/lib/grafana/dashboards:ro
      - grafana:/var/lib/grafana
    depends_on: [prometheus]

volumes:
  { controller-1: , controller-2: , controller-3: , broker-1: , broker-2: , broker-3: ,
    node-1: , node-2: , node-3: , prometheus: , grafana: }
