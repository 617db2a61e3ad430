// odradek report beside real nodes: a healthy cluster is called healthy, and its secrets stay
// there; a node that hangs and one that was killed are named. scripts/run.ts report tries more.
// Runs in test:full.
// Runs nightly.

import { openReport, type ReportContent } from "@odradek/cli/report/content";
import { connect, Producer } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { TestCluster } from "../harness/cluster.ts";
import { FAULTS, live, missed } from "./faults.ts";
import { leaksIn, odradek, report, SECRET, startNodes, TOPIC } from "./nodes.ts";

/** On a machine that does much else nodes fall behind for moments, and reports say so. */
const WELL_MS_MAX = 180_000;
const WELL = /^No problems found\.$/m;

const test = suite<{ nodes: TestCluster }>("odradek report");

test.before(async (house) => {
  house.nodes = await startNodes(new Map());
});

test.after(({ nodes }) => nodes[Symbol.asyncDispose]());

test("a healthy cluster is called healthy, and its secrets stay there", async ({ nodes }) => {
  await write(nodes, { partition: 0, value: SECRET });
  const args = [...live(nodes), "--producers", "--partition", `${TOPIC}-0`];
  let [path, shown] = ["", ""];
  const deadline = performance.now() + WELL_MS_MAX;
  do {
    ({ path } = await report(nodes, args));
    shown = await odradek("report", "show", path);
  } while (!WELL.test(shown) && performance.now() < deadline);
  assert.match(shown, WELL, shown);
  const content = await openReport(path);
  assert.equal(await leaksIn(path), []);
  const producers = await textsOf(content, /^groups\/producers-/);
  assert.match(producers, `"partition":0,"producers":[{"producerId":`);
  const replicas = await textsOf(content, /^nodes\/\d\/partitions\/orders-0\.txt$/);
  assert.is(replicas.match(/^baseOffset: 0 .* count: 1 .* isvalid: true$/gm)?.length, 3);
  for (const folder of ["cluster", "config", "topics", "groups", "metrics", "nodes/3/log"]) {
    assert.ok(
      content.names.some((name) => name.startsWith(`${folder}/`)),
      folder,
    );
  }
});

async function write(
  nodes: TestCluster,
  record: { readonly partition: number; readonly value: string },
): Promise<void> {
  await using cluster = connect(nodes.addresses);
  await using producer = new Producer(cluster);
  await producer.send({ topic: TOPIC, ...record });
}

/** The contents of all files with a matching name. */
async function textsOf({ names, text }: ReportContent, pattern: RegExp): Promise<string> {
  const texts = await Promise.all(names.filter((name) => pattern.test(name)).map(text));
  return texts.join("");
}

for (const name of ["a node that hangs", "a node that was killed", "a cluster that is dead"]) {
  test(`it names ${name}`, async ({ nodes }) => {
    const fault = FAULTS.find((one) => one.name === name);
    assert.ok(fault);
    const own = new Map();
    await fault.plant({ nodes, own });
    // How long it may take is tried by scripts/run.ts report, where nothing else runs.
    const { findings } = await report(nodes, fault.args?.(nodes) ?? live(nodes));
    await fault.heal?.({ nodes, own });
    assert.equal(missed(fault, findings), [], findings.join("\n"));
  });
}

test.run();
