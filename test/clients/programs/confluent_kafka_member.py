"""A group member with confluent-kafka (librdkafka): see ../groups/members.ts."""

import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

options = dict(argument.split("=", 1) for argument in sys.argv[1:])
uncommitted = {}


def report(*words):
    os.write(1, " ".join([options["group"], options["name"], *words]).encode() + b"\n")


def listener(event):
    def on_rebalance(_, partitions):
        for one in partitions:
            uncommitted.pop((one.topic, one.partition), None)
        report(event, *(f"{one.topic}:{one.partition}" for one in partitions))

    return on_rebalance


def offsets():
    return [TopicPartition(*partition, offset) for partition, offset in uncommitted.items()]


def report_commit(committed):
    for one in committed:
        if one.error is None:
            report("committed", f"{one.topic}:{one.partition}", str(one.offset))
            del uncommitted[one.topic, one.partition]


def commit():
    try:
        report_commit(consumer.commit(offsets=offsets(), asynchronous=False))
    except KafkaException as error:
        print("will retry the commit:", error, file=sys.stderr)


def copy(values):
    """Every error is fatal: a rebalance must not abort a transaction on partitions still owned."""
    producer.begin_transaction()
    for value in values:
        producer.produce(options["output"], value=value)
    producer.send_offsets_to_transaction(offsets(), consumer.consumer_group_metadata())
    # A transaction is then almost always open when the process is killed.
    time.sleep(0.3)
    producer.commit_transaction()
    report_commit(offsets())


def poll():
    values = []
    for record in consumer.consume(500, 0.2):
        if record.error() is None:
            values.append(f"{record.topic()}:{record.partition()} {record.offset()}")
            report("record", values[-1])
            uncommitted[record.topic(), record.partition()] = record.offset() + 1
        elif record.error().fatal() or record.error().name() == "_FATAL":
            sys.exit(str(record.error()))
    return values


common = {"bootstrap.servers": options["bootstrap"], "client.id": options["name"]}
consumer = Consumer(
    {
        **common,
        **({"group.instance.id": options["instance"]} if "instance" in options else {}),
        "group.id": options["group"],
        **(
            {"partition.assignment.strategy": options["classic"]}
            if "classic" in options
            else {"group.protocol": "consumer"}
        ),
        "auto.offset.reset": options.get("reset", "earliest"),
        "enable.auto.commit": False,
    }
)
producer = None
if "output" in options:
    transactional_id = f"{options['group']}-{options['name']}"
    producer = Producer(
        {**common, "transactional.id": transactional_id, "transaction.timeout.ms": 20000}
    )
    producer.init_transactions(60)
consumer.subscribe(
    [options.get("topic") or f"^{options['pattern']}"],
    on_assign=listener("assigned"),
    on_revoke=listener("revoked"),
    on_lost=listener("lost"),
)
closing = threading.Event()
threading.Thread(target=lambda: (sys.stdin.read(), closing.set()), daemon=True).start()
while not closing.is_set():
    values = poll()
    if producer is not None and values:
        copy(values)
    elif uncommitted:
        commit()
consumer.close()
