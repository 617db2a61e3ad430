// Configs that would break a queue or an internal topic, and the deletion of a topic that grows.
// Runs in test:full.

import { unwrap } from "@odradek/client";
import { planTopicDeletion, recheckTopicDeletion } from "@odradek/operations/topic_deletion";
import { startBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../../harness/commands.ts";
import { eventually } from "../../harness/wait.ts";

const test = suite("harmful changes");

async function start() {
  const broker = await startBroker();
  const cluster = broker.connect();
  return {
    cluster,
    admin: cluster.admin,
    run: (line: string) => textOf(...line.split(" "), "--bootstrap-server", broker.address),
    async [Symbol.asyncDispose]() {
      await cluster[Symbol.asyncDispose]();
      await broker[Symbol.asyncDispose]();
    },
  };
}

function matches(text: string, expected: RegExp): void {
  assert.match(text, expected, text);
}

test("a limit on a queue's delayed or due topic needs --allow-data-loss", async () => {
  await using b = await start();
  const [delayed, due] = ["queue.mail.delayed", "queue.mail.due"];
  const configs = { "retention.ms": "-1" };
  (await b.admin.createTopics([delayed, due].map((name) => ({ name, configs })))).forEach(unwrap);
  await using producer = b.cluster.producer();
  await producer.send({ topic: delayed, value: "job" });
  for (const config of ["retention.ms=7d", "retention.bytes=1GiB", "cleanup.policy=compact"]) {
    const alter = (topic: string) => b.run(`configs alter --topic ${topic} ${config}`);
    matches(await alter(delayed), /queue mail \(up to 1 job now\).*--allow-data-loss.*exit 1/s);
    matches(await alter(due), /queue mail \(none now\).*--allow-data-loss.*exit 1/s);
  }
  matches(await b.run("configs alter --broker-defaults log.retention.bytes=1GiB"), /mail.*exit 1/s);
  const alter = `configs alter --topic ${delayed}`;
  matches(await b.run(`${alter} retention.ms=7d --allow-data-loss`), /^Completed.*Warning/s);
  matches(await b.run(`${alter} retention.ms=unlimited`), /^Completed[^\n]*\n$/);
});

test("a tiny message.max.bytes is confirmed, reported, and blocks no offset commit", async () => {
  await using b = await start();
  (await b.admin.createTopics([{ name: "t" }])).forEach(unwrap);
  const alter = "configs alter --broker-defaults message.max.bytes=10";
  matches(await b.run(alter), /rejects nearly all records.*--allow-lockout.*exit 1/s);
  matches(await b.run(`${alter} --allow-lockout`), /^Completed/);
  const offset = { topic: "t", partition: 0, offset: 0 };
  (await b.admin.alterGroupOffsets("g", [offset])).forEach(unwrap);
  matches(await b.run("health --cluster"), /message\.max\.bytes.*nearly all records/);
});

test("log.retention.bytes neither applies to the share state nor warns about it", async () => {
  await using b = await start();
  const name = "__share_group_state";
  (await b.admin.createTopics([{ name, partitions: 1 }, { name: "t" }])).forEach(unwrap);
  const text = await b.run("configs alter --broker-defaults log.retention.bytes=5GiB");
  matches(text, /^Completed[^\n]*\n$/);
  const describe = (topic: string) => b.run(`configs describe --all --topic ${topic}`);
  await eventually(async () => matches(await describe("t"), / retention\.bytes=5368709120 /));
  matches(await describe(name), / retention\.bytes=-1 /);
  matches(await b.run(`configs alter --topic ${name} retention.bytes=5GiB`), /must be -1.*exit 1/s);
});

test("an idle topic that grows gets a new deletion plan, and a busy one a warning", async () => {
  await using b = await start();
  (await b.admin.createTopics([{ name: "idle" }, { name: "busy" }])).forEach(unwrap);
  await using producer = b.cluster.producer();
  const send = async () => {
    await producer.send({ topic: "idle", value: "", timestamp: Date.now() - 3_600_000 });
    await producer.send({ topic: "busy", value: "" });
  };
  const recheck = async (plan: Parameters<typeof recheckTopicDeletion>[1]) =>
    (await recheckTopicDeletion(b.cluster, plan)).warnings;
  await send();
  const idle = await planTopicDeletion(b.cluster, "idle");
  const busy = await planTopicDeletion(b.cluster, "busy");
  assert.equal(idle.warnings, ["Deleting topic idle deletes about 1 record"]);
  matches(busy.warnings.join(), /written to recently.*deleted too/);
  assert.equal(await recheck(idle), []);
  await send();
  assert.equal(await recheck(busy), []);
  assert.equal(await recheck(idle), ["topic idle was idle, and has received about 1 record"]);
  // The timestamps are still old, but the new plan must survive further writes.
  const again = await planTopicDeletion(b.cluster, "idle");
  matches(again.warnings.join(), /written to recently/);
  await send();
  assert.equal(await recheck(again), []);
});

test.run();
