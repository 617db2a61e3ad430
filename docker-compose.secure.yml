# Secures the cluster of docker-compose.yml: mutual TLS between nodes, SCRAM over TLS and ACLs for
# clients, and a token for metrics. docs/secure/security.md shows how clients authenticate.
#
#   docker compose -f docker-compose.yml -f docker-compose.secure.yml up -d --build --wait
#
# The first start creates the certificates, the token and a password for the user admin in the volume
# `secrets`, which no node mounts. Each node gets copies of the files it needs in its own volume.
#
# The web console is on https://localhost:9480.
# Clients in containers of the same network use broker-1:29092 (or node-1:29092).

x-secured: &secured
  depends_on: { secrets: { condition: service_completed_successfully } }

x-settings: &settings
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: NODES:SSL,CLIENTS:SASL_SSL,INTERNAL:SASL_SSL,CONTROLLER:SSL
  KAFKA_SSL_KEYSTORE_TYPE: PEM
  KAFKA_SSL_TRUSTSTORE_TYPE: PEM
  KAFKA_SSL_TRUSTSTORE_LOCATION: /etc/kafka/secrets/ca.pem
  KAFKA_LISTENER_NAME_CONTROLLER_SSL_CLIENT_AUTH: required
  KAFKA_AUTHORIZER_CLASS_NAME: org.apache.kafka.metadata.authorizer.StandardAuthorizer
  KAFKA_SUPER_USERS: "User:admin;\
    User:CN=controller-1;User:CN=controller-2;User:CN=controller-3;\
    User:CN=broker-1;User:CN=broker-2;User:CN=broker-3;\
    User:CN=node-1;User:CN=node-2;User:CN=node-3"
  KAFKA_ODRADEK_METRICS_TOKEN_FILE: /etc/kafka/secrets/metrics.token
  # The first active controller creates these users. Brokers neither have nor read the file.
  KAFKA_ODRADEK_FORMAT_SCRAM_FILE: /etc/kafka/secrets/users

x-broker-settings: &broker-settings
  <<: *settings
  KAFKA_LISTENERS: NODES://:19092,CLIENTS://:9092,INTERNAL://:29092
  KAFKA_INTER_BROKER_LISTENER_NAME: NODES
  KAFKA_LISTENER_NAME_NODES_SSL_CLIENT_AUTH: required
  KAFKA_LISTENER_NAME_CLIENTS_SASL_ENABLED_MECHANISMS: SCRAM-SHA-512
  KAFKA_LISTENER_NAME_CLIENTS_SCRAM___SHA___512_SASL_JAAS_CONFIG:
    org.apache.kafka.common.security.scram.ScramLoginModule required;
  KAFKA_LISTENER_NAME_INTERNAL_SASL_ENABLED_MECHANISMS: SCRAM-SHA-512
  KAFKA_LISTENER_NAME_INTERNAL_SCRAM___SHA___512_SASL_JAAS_CONFIG:
    org.apache.kafka.common.security.scram.ScramLoginModule required;
  # CLIENTS advertises ports of the host, which a container cannot reach.
  KAFKA_ODRADEK_CONSOLE_SECURITY_LISTENER: INTERNAL
  KAFKA_ODRADEK_CONSOLE_ALLOW_INSECURE: "false"

x-combined-settings: &combined-settings
  <<: *broker-settings
  KAFKA_LISTENERS: NODES://:19092,CLIENTS://:9092,INTERNAL://:29092,CONTROLLER://:9093

services:
  secrets:
    image: odradek
    pull_policy: never
    command:
      - /etc/kafka/docker/secrets
      - controller-1
      - controller-2
      - controller-3
      - broker-1
      - broker-2
      - broker-3
      - node-1
      - node-2
      - node-3
    environment:
      VOLUMES: /etc/kafka/volumes
      CONTROLLERS: controller-1 controller-2 controller-3 node-1 node-2 node-3
    network_mode: none
    healthcheck: { disable: true }
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    # The Dockerfile creates these mount points, so that its user can write to new volumes.
    volumes:
      - secrets:/etc/kafka/secrets
      - controller-1-secrets:/etc/kafka/volumes/controller-1
      - controller-2-secrets:/etc/kafka/volumes/controller-2
      - controller-3-secrets:/etc/kafka/volumes/controller-3
      - broker-1-secrets:/etc/kafka/volumes/broker-1
      - broker-2-secrets:/etc/kafka/volumes/broker-2
      - broker-3-secrets:/etc/kafka/volumes/broker-3
      - node-1-secrets:/etc/kafka/volumes/node-1
      - node-2-secrets:/etc/kafka/volumes/node-2
      - node-3-secrets:/etc/kafka/volumes/node-3
      - prometheus-secrets:/etc/kafka/volumes/prometheus

  controller-1:
    <<: *secured
    environment: { <<: *settings, KAFKA_SSL_KEYSTORE_LOCATION: /etc/kafka/secrets/controller-1.pem }
    volumes: ["controller-1-secrets:/etc/kafka/secrets:ro"]
  controller-2:
    <<: *secured
    environment: { <<: *settings, KAFKA_SSL_KEYSTORE_LOCATION: /etc/kafka/secrets/controller-2.pem }
    volumes: ["controller-2-secrets:/etc/kafka/secrets:ro"]
  controller-3:
    <<: *secured
    environment: { <<: *settings, KAFKA_SSL_KEYSTORE_LOCATION: /etc/kafka/secrets/controller-3.pem }
    volumes: ["controller-3-secrets:/etc/kafka/secrets:ro"]

  broker-1:
    <<: *secured
    environment:
      <<: *broker-settings
      KAFKA_ADVERTISED_LISTENERS:
        NODES://broker-1:19092,CLIENTS://127.0.0.1:9092,INTERNAL://broker-1:29092
      KAFKA_SSL_KEYSTORE_LOCATION: /etc/kafka/secrets/broker-1.pem
    volumes: ["broker-1-secrets:/etc/kafka/secrets:ro"]
  broker-2:
    <<: *secured
    environment:
      <<: *broker-settings
      KAFKA_ADVERTISED_LISTENERS:
        NODES://broker-2:19092,CLIENTS://127.0.0.1:9093,INTERNAL://broker-2:29092
      KAFKA_SSL_KEYSTORE_LOCATION: /etc/kafka/secrets/broker-2.pem
    volumes: ["broker-2-secrets:/etc/kafka/secrets:ro"]
  broker-3:
    <<: *secured
    environment:
      <<: *broker-settings
      KAFKA_ADVERTISED_LISTENERS:
        NODES://broker-3:19092,CLIENTS://127.0.0.1:9094,INTERNAL://broker-3:29092
      KAFKA_SSL_KEYSTORE_LOCATION: /etc/kafka/secrets/broker-3.pem
    volumes: ["broker-3-secrets:/etc/kafka/secrets:ro"]

  node-1:
    <<: *secured
    environment:
      <<: *combined-settings
      KAFKA_ADVERTISED_LISTENERS:
        NODES://node-1:19092,CLIENTS://127.0.0.1:9092,INTERNAL://node-1:29092
      KAFKA_SSL_KEYSTORE_LOCATION: /etc/kafka/secrets/node-1.pem
    volumes: ["node-1-secrets:/etc/kafka/secrets:ro"]
  node-2:
    <<: *secured
    environment:
      <<: *combined-settings
      KAFKA_ADVERTISED_LISTENERS:
        NODES://node-2:19092,CLIENTS://127.0.0.1:9093,INTERNAL://node-2:29092
      KAFKA_SSL_KEYSTORE_LOCATION: /etc/kafka/secrets/node-2.pem
    volumes: ["node-2-secrets:/etc/kafka/secrets:ro"]
  node-3:
    <<: *secured
    environment:
      <<: *combined-settings
      KAFKA_ADVERTISED_LISTENERS:
        NODES://node-3:19092,CLIENTS://127.0.0.1:9094,INTERNAL://node-3:29092
      KAFKA_SSL_KEYSTORE_LOCATION: /etc/kafka/secrets/node-3.pem
    volumes: ["node-3-secrets:/etc/kafka/secrets:ro"]

  prometheus:
    <<: *secured
    command:
      - --config.file=/etc/prometheus/prometheus.secure.yml
      - --storage.tsdb.path=/prometheus
    volumes: ["prometheus-secrets:/etc/odradek:ro"]

volumes:
  secrets:
  controller-1-secrets:
  controller-2-secrets:
  controller-3-secrets:
  broker-1-secrets:
  broker-2-secrets:
  broker-3-secrets:
  node-1-secrets:
  node-2-secrets:
  node-3-secrets:
  prometheus-secrets:
