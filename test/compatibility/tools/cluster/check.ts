// Kafka's tools and three nodes, with a fourth controller that comes and goes: ours first, then
// Apache Kafka's on the same ports, asked the same. Each text must be the same but those that are
// meant to differ; and the metadata logs that are left must be sound for Kafka's tool.

import * as assert from "uvu/assert";
import { formatCluster, type TestCluster } from "../../../harness/cluster.ts";
import { freePorts } from "../../../harness/ports.ts";
import { KAFKA, ODRADEK } from "../../../harness/software.ts";
import { lines } from "../check.ts";
import { dumped, filesOf } from "../file_checks.ts";
import { DIFFERENCES } from "./differences.ts";
import { askAll, askOfOneAlone } from "./questions.ts";
import { Session } from "./session.ts";

/** Carries out a check, and tells how it ended. */
export type Run = (name: string, check: () => Promise<void>) => Promise<void>;

const CONFIG = [
  "auto.leader.rebalance.enable=false",
  "metadata.log.max.record.bytes.between.snapshots=2000",
];
const CONTROLLER = { role: "controller" } as const;
const CLUSTERS = [
  // An older release, so that there is something to upgrade to.
  [askAll, { nodes: [{}, {}, {}, { ...CONTROLLER, isObserver: true }], release: "4.2-IV1" }],
  [askOfOneAlone, { nodes: [CONTROLLER] }],
] as const;

export async function checkThreeNodes(run: Run): Promise<void> {
  const port = await freePorts(4);
  const ours = new Map<string, string>();
  const theirs = new Map<string, string>();
  for (const [software, texts] of [
    [ODRADEK, ours],
    [KAFKA, theirs],
  ] as const) {
    for (const [commands, options] of CLUSTERS) {
      await using nodes = await formatCluster({
        ...options,
        software: KAFKA,
        port,
        config: CONFIG,
      });
      await run(`Kafka's tools run against ${software.name}, nodes ${nodes.ids}`, () =>
        commands(new Session(nodes, software, texts)),
      );
      if (software === KAFKA) continue;
      await run("kafka-dump-log reads their metadata files", () => checkMetadataFiles(nodes));
    }
  }
  for (const [name, text] of theirs) {
    await run(`the same is said: ${name}`, () => Promise.resolve(compare(name, ours, text)));
  }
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
async function checkMetadataFiles(nodes: TestCluster): Promise<void> {
  for (const id of nodes.ids) {
    const files = await filesOf(
      nodes.folderOf(id),
      /^__cluster_metadata-0$/,
      /\.(log|checkpoint|.*index)$/,
    );
    const snapshots = files.filter((path) => !/0{20}-0{10}\.checkpoint$/.test(path)).length;
    assert.ok(
      snapshots > 1 || nodes.ids.length === 1,
      `snapshots of node ${id}: ${lines(files.join("\n"))}`,
    );
    const { printed, odd } = await dumped(files, ["--cluster-metadata-decoder"]);
    assert.equal(odd, []);
    assert.ok(
      printed.some((line) => line.includes("KRaftVoters")),
      `voters of node ${id}`,
    );
  }
}
