// Runs the commands and settings of docs/concepts/durability.md on a three-node cluster.
// Runs in test:full.

import { setTimeout } from "node:timers/promises";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { textOf } from "../harness/commands.ts";
import { blocksOf } from "../harness/page_session.ts";

const PAGE = "docs/concepts/durability.md";

interface Context {
  nodes: TestCluster;
}

const test = suite<Context>(PAGE);

test.before(async (context) => {
  const [settings] = await blocksOf(PAGE, "Rack awareness and follower fetching");
  const lines = settings?.text.trim().split("\n") ?? [];
  context.nodes = await startCluster({
    config: ["broker.session.timeout.ms=3000", "broker.heartbeat.interval.ms=300"],
    configOf: (id) => lines.map((line) => line.replace(/=a$/, `=rack-${id}`)),
  });
});

test.after(({ nodes }) => nodes[Symbol.asyncDispose]());

/** Runs the shell blocks of a section, checks the output that they show, and returns all output. */
async function runSection(heading: string, address: string): Promise<string> {
  const text = (await blocksOf(PAGE, heading)).map((block) => block.text).join("");
  let output = "";
  for (const line of text.replaceAll("\\\n", "").trim().split("\n")) {
    if (line.startsWith("# ")) {
      assert.ok(output.endsWith(`${line.slice(2)}\n`), output);
      continue;
    }
    output += await textOf(...line.replace("kafka-1:9092", address).split(/ +/).slice(1));
    assert.not.match(output, /^exit \d+$/m, `${line}\n${output}`);
  }
  return output;
}

test("the replication, flush and preferred election commands succeed", async ({ nodes }) => {
  for (const heading of [
    "Replication defaults",
    "In-sync replicas (ISR) and min.insync.replicas",
    "fsync and flush settings",
    "Leader election and failover",
  ]) {
    await runSection(heading, nodes.addressOf(1));
  }
});

test("an unclean election gives an offline partition an out-of-sync leader", async ({ nodes }) => {
  const address = nodes.addressOf(3);
  const topic = ["--topic", "orders", "--bootstrap-server", address];
  const shows = async (pattern: RegExp): Promise<void> => {
    const deadline = performance.now() + 60_000;
    for (;;) {
      const text = await textOf("topics", "--describe", ...topic);
      if (pattern.test(text)) return;
      assert.ok(performance.now() < deadline, text);
      await setTimeout(100);
    }
  };
  const layout = ["--replica-assignment", "1:2", "--config", "min.insync.replicas=1"];
  await textOf("topics", "--create", ...topic, ...layout);
  await nodes.stop(2);
  await shows(/Isr: 1\s/);
  await nodes.kill(1);
  await nodes.start(2);
  await shows(/Leader: none/);

  assert.match(await runSection("Unclean leader election", address), /Topic: orders.*Leader: none/);
  await shows(/Leader: 2/);
});

test.run();
