// Who may lead when the in-sync replicas are gone (KIP-966): what three nodes tell of it.
// Runs in test:full.

import { Admin, connect, Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { textOf } from "../harness/commands.ts";
import { eventually } from "../harness/wait.ts";

const test = suite("eligible leaders");

/** As `topics --describe` shows the partition of each topic. */
async function described(nodes: TestCluster): Promise<string> {
  const text = await textOf("topics", "--bootstrap-server", nodes.addresses, "--describe");
  return text.split("\n").filter((line) => line.startsWith("\tTopic"))
    .map((line) => line.slice(1).replaceAll("\t", " ").replace(/Partition: 0 |Replicas: \S+ /g, ""))
    .sort()
    .join("\n");
}

async function comes(nodes: TestCluster, expected: readonly string[]): Promise<void> {
  await eventually(async () => assert.is(await described(nodes), expected.join("\n")));
}

test("who left below the minimum may lead, and who did not stop in order may not", async () => {
  await using nodes = await startCluster();
  await using cluster = connect(nodes.addresses);
  const admin = new Admin(cluster);
  const pair = { name: "pair", replicas: [[1, 2]], configs: { "min.insync.replicas": "2" } };
  const single = { name: "single", replicas: [[1]] };
  const made = await admin.createTopics([pair, single]);
  unwrap(made.get(pair));
  unwrap(made.get(single));
  await using producer = new Producer(cluster);
  await producer.send({ topic: "pair", value: "kept" });
  await producer.send({ topic: "single", value: "kept" });
  const alone = "Topic: single Leader: 1 Isr: 1 Elr:  LastKnownElr: ";
  const both = "Topic: pair Leader: 1 Isr: 1,2 Elr:  LastKnownElr: ";

  await nodes.stop(2);
  await comes(nodes, ["Topic: pair Leader: 1 Isr: 1 Elr: 2 LastKnownElr: ", alone]);
  await nodes.start(2);
  await comes(nodes, [both, alone]);

  await nodes.kill(1);
  const gone = "Topic: single Leader: none Isr:  Elr: 1 LastKnownElr: 1";
  await comes(nodes, ["Topic: pair Leader: 2 Isr: 2 Elr: 1 LastKnownElr: ", gone]);
  // After an unclean shutdown, it leads only the partition that has no other replica.
  await nodes.start(1);
  await comes(nodes, [both.replace("Leader: 1 Isr: 1,2", "Leader: 2 Isr: 1,2"), alone]);
  await producer.send({ topic: "single", value: "after" });
});

test.run();
