"""Copies quix.in to quix.out, with the count of the numbers that have the same last digit."""

import json
from pathlib import Path

from quixstreams import Application
from quixstreams.kafka.configuration import ConnectionConfig

client = json.loads(Path("client.json").read_text())
app = Application(
    ConnectionConfig.from_librdkafka_dict(client),
    consumer_group="quix",
    auto_offset_reset="earliest",
    processing_guarantee="exactly-once",
    producer_extra_config={"transactional.id": "quix"},
    commit_interval=1,
    state_dir="state",
)


def count(number, state):
    state.set("count", state.get("count", 0) + 1)
    return f"{number} {state.get('count')}"


by_digit = app.dataframe(app.topic("quix.in")).group_by(lambda n: str(n % 10), name="digit")
by_digit.apply(count, stateful=True).to_topic(app.topic("quix.out", value_serializer="str"))
app.run()
