# Produces and consumes until it is killed, so that librdkafka has metrics to push.
import sys
import time

from confluent_kafka import Consumer, Producer

config = {"bootstrap.servers": sys.argv[1]}
producer = Producer(config)
consumer = Consumer({**config, "group.id": "librdkafka"})
consumer.subscribe(["t"])
while True:
    producer.produce("t", b"value")
    producer.flush()
    consumer.poll(0)
    time.sleep(0.05)
