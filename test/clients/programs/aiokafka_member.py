"""A group member with aiokafka, for one topic, without transactions: see ../groups/members.ts."""

import asyncio
import os
import sys

from aiokafka import AIOKafkaConsumer, ConsumerRebalanceListener
from aiokafka.errors import CommitFailedError

options = dict(argument.split("=", 1) for argument in sys.argv[1:])


def report(*words):
    os.write(1, " ".join([options["group"], options["name"], *words]).encode() + b"\n")


def name_of(partition):
    return f"{partition.topic}:{partition.partition}"


class Listener(ConsumerRebalanceListener):
    def on_partitions_revoked(self, revoked):
        report("revoked", *map(name_of, revoked))

    def on_partitions_assigned(self, assigned):
        report("assigned", *map(name_of, assigned))


async def poll(consumer):
    offsets = {}
    for partition, records in (await consumer.getmany(timeout_ms=200)).items():
        for record in records:
            report("record", name_of(partition), str(record.offset))
            offsets[partition] = record.offset + 1
    if not offsets:
        return
    try:
        await consumer.commit(offsets)
    except CommitFailedError as error:
        print("the commit failed:", error, file=sys.stderr)
        return
    for partition, offset in offsets.items():
        report("committed", name_of(partition), str(offset))


async def main():
    consumer = AIOKafkaConsumer(
        bootstrap_servers=options["bootstrap"],
        client_id=options["name"],
        group_id=options["group"],
        auto_offset_reset=options.get("reset", "earliest"),
        enable_auto_commit=False,
    )
    consumer.subscribe([options["topic"]], listener=Listener())
    closing = asyncio.get_running_loop().run_in_executor(None, sys.stdin.read)
    async with consumer:
        while not closing.done():
            await poll(consumer)


asyncio.run(main())
