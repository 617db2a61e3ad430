"""Produces two records with Confluent's Python client, and consumes them in a group."""

import os

from confluent_kafka import Consumer, KafkaException, Producer

CONNECTION = {"bootstrap.servers": os.environ.get("BOOTSTRAP_SERVERS", "localhost:9092")}
TOPIC = "python-greetings"  # The broker creates it on first use.
GREETINGS = ["hello", "ahoj"]


def check_delivery(error, _message):
    if error is not None:
        raise KafkaException(error)


producer = Producer({**CONNECTION, "enable.idempotence": True})
for greeting in GREETINGS:
    producer.produce(TOPIC, value=greeting, on_delivery=check_delivery)
producer.flush()

consumer = Consumer({**CONNECTION, "group.id": "greeters", "auto.offset.reset": "earliest"})
consumer.subscribe([TOPIC])
try:
    received = 0
    while received < len(GREETINGS):
        message = consumer.poll(1.0)
        if message is None:
            continue
        if message.error():
            raise KafkaException(message.error())
        print(f"received {message.value().decode()} at offset {message.offset()}")
        received += 1
finally:
    consumer.close()  # Commits the offsets and leaves the group.
