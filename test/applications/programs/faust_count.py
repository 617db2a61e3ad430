"""Copies faust.in to faust.out, with the count of the records that have the same key."""

import json
import ssl
from pathlib import Path

import faust

client = json.loads(Path("client.json").read_text())
app = faust.App(
    "faust",
    broker=[f"kafka://{address}" for address in client["bootstrap.servers"].split(",")],
    broker_credentials=faust.SASLCredentials(
        username=client["sasl.username"],
        password=client["sasl.password"],
        mechanism=client["sasl.mechanism"],
        ssl_context=ssl.create_default_context(cafile=client["ssl.ca.location"]),
    ),
    topic_partitions=3,
    topic_replication_factor=3,
    web_enabled=False,
    datadir="state",
)
counts = app.Table("counts", default=int)
output = app.topic("faust.out", value_serializer="raw")


@app.agent(app.topic("faust.in", key_type=str))
async def count(stream):
    async for key, number in stream.items():
        counts[key] += 1
        await output.send(key=key, value=f"{number} {counts[key]}".encode())


app.main()
