// Kafka's tools and three nodes, with a fourth controller that comes and goes: ours first, then
// Apache Kafka's on the same ports, asked the same. Each text must be the same but those that are
// meant to differ; and the metadata logs that are left must be sound for Kafka's tool.

import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../../harness/folders.ts";
import { freePorts } from "../../../harness/ports.ts";
import { lines } from "../check.ts";
import { dumped, filesOf } from "../file_checks.ts";
import type { Tools } from "../tools.ts";
import { DIFFERENCES } from "./differences.ts";
import { kafkaNodes, ourNodes, type ToolNodes } from "./nodes.ts";
import { ALONE, dataDirOf, format, FOURTH, NODES, type Place } from "./place.ts";
import { askAll } from "./questions.ts";
import { Session } from "./session.ts";

/** Carries out a check, and tells how it ended. */
export type Run = (name: string, check: () => Promise<void>) => Promise<void>;

/** Nodes, and the one after the last broker; each with its controller ten further on. */
const PORTS = ALONE;

export async function checkThreeNodes(tools: Tools, run: Run): Promise<void> {
  const port = await freePorts(PORTS);
  const ours = new Map<string, string>();
  const theirs = new Map<string, string>();
  await withFolder(async (folder) => {
    const place = { folder, port };
    await run("Kafka's tools are answered by our nodes", async () => {
      await ask(tools, { place, nodesAt: ourNodes, texts: ours });
    });
    await run("kafka-dump-log --cluster-metadata-decoder reads their logs and snapshots", () =>
      checkMetadataFiles(tools, place));
  });
  await withFolder((folder) =>
    run("Kafka's tools are answered by Kafka's nodes", async () => {
      const nodesAt = (place: Place) => kafkaNodes(place, tools);
      await ask(tools, { place: { folder, port }, nodesAt, texts: theirs });
    })
  );
  for (const [name, text] of theirs) {
    await run(`the same is said: ${name}`, () => Promise.resolve(compare(name, ours, text)));
  }
}

async function withFolder(use: (folder: string) => Promise<void>): Promise<void> {
  const folder = await temporaryFolder("tools");
  try {
    await use(folder);
  } finally {
    await removeFolder(folder);
  }
}

async function ask(
  tools: Tools,
  { place, nodesAt, texts }: {
    readonly place: Place;
    readonly nodesAt: (place: Place) => ToolNodes | Promise<ToolNodes>;
    /** What was said is added. */
    readonly texts: Map<string, string>;
  },
): Promise<void> {
  await format(place, tools);
  await using nodes = await nodesAt(place);
  await askAll(new Session(nodes, tools, texts));
}

function compare(name: string, ours: ReadonlyMap<string, string>, text: string): void {
  let wanted = text;
  for (const { of, from, to } of DIFFERENCES.filter((one) => one.of.test(name))) {
    const changed = wanted.replaceAll(from, to);
    assert.is.not(changed, wanted, `It is listed as different by ${from} of ${of}, and is not`);
    wanted = changed;
  }
  assert.is(ours.get(name), wanted);
}

/** What every controller has of its own; the fourth one began with a snapshot of the leader's. */
async function checkMetadataFiles(tools: Tools, place: Place): Promise<void> {
  for (const id of [...NODES, FOURTH, ALONE]) {
    const files = await filesOf(
      dataDirOf(place, id),
      /^__cluster_metadata-0$/,
      /\.(log|checkpoint|.*index)$/,
    );
    const snapshots = files.filter((path) => !/0{20}-0{10}\.checkpoint$/.test(path)).length;
    assert.ok(snapshots > 1 || id === ALONE, `snapshots of node ${id}: ${lines(files.join("\n"))}`);
    const { printed, odd } = await dumped({ tools }, files, ["--cluster-metadata-decoder"]);
    assert.equal(odd, []);
    assert.ok(printed.some((line) => line.includes("KRaftVoters")), `voters of node ${id}`);
  }
}
