"""Produces and consumes a record."""

from confluent_kafka import Consumer, Producer
from testcontainers.community.kafka import KafkaContainer

with KafkaContainer("odradek:8.0.0").with_kraft() as kafka:
    config = {"bootstrap.servers": kafka.get_bootstrap_server()}
    producer = Producer(config)
    producer.produce("orders", "python")
    assert producer.flush(60) == 0
    consumer = Consumer({**config, "group.id": "test", "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])
    print(consumer.poll(60).value().decode())
    consumer.close()
