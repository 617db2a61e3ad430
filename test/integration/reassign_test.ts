// reassign-partitions against three nodes: one gets its share, and is emptied again.
// Runs in test:full.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Admin, connect, Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../harness/cluster.ts";
import { textOf } from "../harness/commands.ts";

const test = suite("reassign-partitions");

test("partitions move to a broker and away from it, with what is in them", async () => {
  await using nodes = await startCluster();
  await using cluster = connect(nodes.addresses);
  const admin = new Admin(cluster);
  const topic = { name: "letters", replicas: [[1, 2], [2, 1], [1, 2]] };
  unwrap((await admin.createTopics([topic])).get(topic));
  {
    await using producer = new Producer(cluster, { lingerMs: 5 });
    const values = Array.from({ length: 300 }, (_, i) => `letter ${i}`);
    await Promise.all(values.map((value) => producer.send({ topic: "letters", value })));
  }
  const reassign = (...args: string[]) =>
    textOf("reassign-partitions", "--bootstrap-server", nodes.addresses, ...args);
  const plan = join(nodes.folder, "plan.json");
  const holders = async (): Promise<number[]> => {
    const { partitions } = unwrap((await admin.describeTopics(["letters"])).get("letters"));
    return partitions.flatMap(({ replicas }) => replicas).sort();
  };
  const move = async (brokers: string, ...more: string[]): Promise<string> => {
    await writeFile(plan, await reassign("--generate", "--broker-list", brokers, "--json"));
    return await reassign("--execute", "--reassignment-json-file", plan, "--wait", ...more);
  };

  const said = await move("1,2,3", "--throttle", "100000000");
  assert.match(said, /^Current partition replica assignment\n\n\{"version":1,"partitions":\[\{/);
  assert.match(said, "The inter-broker throttle limit was set to 100000000 B/s\n");
  const names = "letters-0,letters-1,letters-2";
  assert.match(said, `Successfully started partition reassignments for ${names}\n`);
  assert.match(said, "\nReassignment of partition letters-2 is completed.\n");
  assert.match(said, /Clearing topic-level throttles on topic letters\n$/);
  assert.equal(await holders(), [1, 1, 2, 2, 3, 3]);
  assert.match(await textOf("replicas", "verify", "--bootstrap-server", nodes.addresses), /same/);
  const configs = ["configs", "--describe", "--topic", "letters"];
  const left = await textOf(...configs, "--bootstrap-server", nodes.addresses);
  assert.not.match(left, "throttled");

  // The way back, as a file that the last move has told.
  await writeFile(plan, said.split("\n")[2] ?? "");
  await reassign("--execute", "--reassignment-json-file", plan, "--wait");
  assert.equal(await holders(), [1, 1, 1, 2, 2, 2]);
  assert.is(await reassign("--list"), "No partition reassignments found.\n");
  assert.match(
    await reassign("--cancel", "--reassignment-json-file", plan),
    /^None of the specified partition reassignments are active\.\n/,
  );
  const nine = { partitions: [{ topic: "letters", partition: 0, replicas: [9] }] };
  await writeFile(plan, JSON.stringify(nine));
  assert.is(
    await reassign("--execute", "--reassignment-json-file", plan),
    "Error: Unknown broker id 9\nexit 1\n",
  );
  assert.match(
    await reassign("--verify", "--reassignment-json-file", plan),
    /There is no active reassignment of partition letters-0, but replica set is .* rather than 9/,
  );
});

test.run();
