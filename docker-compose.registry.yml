# Adds the schema registry to the brokers of docker-compose.yml. See docs/operate/schema_registry.md.
#
#   docker compose -f docker-compose.yml -f docker-compose.registry.yml up -d --wait
#
# It is on http://localhost:8081, 8082 and 8083; containers use http://broker-1:8081 (or node-1).

x-registry: &registry
  KAFKA_ODRADEK_SCHEMA_REGISTRY_LISTENER: ":8081"

services:
  broker-1: { environment: *registry, ports: ["127.0.0.1:8081:8081"] }
  broker-2: { environment: *registry, ports: ["127.0.0.1:8082:8081"] }
  broker-3: { environment: *registry, ports: ["127.0.0.1:8083:8081"] }
  node-1: { environment: *registry, ports: ["127.0.0.1:8081:8081"] }
  node-2: { environment: *registry, ports: ["127.0.0.1:8082:8081"] }
  node-3: { environment: *registry, ports: ["127.0.0.1:8083:8081"] }
