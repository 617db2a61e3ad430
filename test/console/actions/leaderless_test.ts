// Searching, tailing and exporting a topic of which one partition has no leader.
// Runs in test:full.

import { connect, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../../harness/cluster.ts";
import { eventually } from "../../harness/wait.ts";
import { ConsoleClient, consoleUrlOf, sendEach } from "../secured.ts";

const test = suite("the console's records without a leader");
const topic = "split";

test("the other partitions are read, and nothing of the offline one is lost", async () => {
  await using nodes = await startCluster({
    nodes: [{ id: 1 }, { id: 2, role: "broker" }],
    config: ["odradek.console.listener=127.0.0.1:0"],
  });
  await using cluster = connect(nodes.addressOf(1), { onWarning() {} });
  const request = { name: topic, replicas: [[1], [2]] };
  unwrap((await cluster.admin.createTopics([request])).get(request));
  const api = new ConsoleClient(consoleUrlOf(nodes.outputOf(1)));
  const start = await api.call("records.tail", { topic });
  await using producer = cluster.producer();
  await sendEach(
    producer,
    [0, 1].map((partition) => ({ topic, partition, value: `in ${partition}` })),
  );
  await nodes.stop(2);

  const valuesOf = (page: {
    records: readonly { value: { text: string } | null }[];
    offline: number;
  }) => [page.records.map(({ value }) => value?.text), page.offline];
  const search = { topic, order: "oldest" } as const;
  await eventually(async () =>
    assert.equal(valuesOf(await api.call("records.browse", search)), [["in 0"], 1]),
  );
  const during = await api.call("records.tail", { topic, position: start.position });
  assert.equal(valuesOf(during), [["in 0"], 1]);
  const file = { ...search, format: "jsonl", limit: 10 } as const;
  assert.match(await api.call("records.export", file).then(String, String), /503.+has no leader/);
  assert.is((await api.call("records.export", { ...file, partition: 0 })).count, 1);

  await nodes.start(2);
  await eventually(async () => {
    const after = await api.call("records.tail", { topic, position: during.position });
    assert.equal(valuesOf(after), [["in 1"], 0]);
  });
});

test.run();
