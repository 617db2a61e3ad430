// The kernel faults by name. Each one hits the volume of one node.

import { open } from "node:fs/promises";
import { join } from "node:path";
import { type Admin, type Cluster, Producer } from "@odradek/client";
import { NODES, type TestCluster } from "../../harness/cluster.ts";
import { segmentsIn } from "../../harness/log_files.ts";
import { pause } from "../../harness/wait.ts";
import { passesTarget } from "../../harness/verdicts.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { untilInSync } from "../settled.ts";
import { ledPartitions } from "../single/fault.ts";
import type { Volume, VolumeKind } from "./volume.ts";

export interface Scene {
  readonly nodes: TestCluster;
  readonly client: Cluster;
  readonly admin: Admin;
  readonly topic: string;
  readonly victim: number;
  readonly volume: Volume;
  /** Returns the value of one of the victim's metrics, summed over its labels. */
  readonly metric: (name: string) => Promise<number>;
}

/** Methods that return strings return the problems that they have found. */
export interface KernelFault {
  readonly volume: VolumeKind;
  /** Broker settings besides the defaults. */
  readonly overrides?: readonly string[];
  readonly topicConfigs?: Readonly<Record<string, string>>;
  inject(scene: Scene): Promise<void>;
  /** Runs at the end of the fault's duration, before `heal`. */
  check(scene: Scene): Promise<string[]>;
  heal(scene: Scene): Promise<string[]>;
}

export const PAUSE_MS_MAX = 15_000;
export const IN_SYNC_MS_MAX = 90_000;
const REPAIR_MS_MAX = 60_000;
const LATE_TOPIC = "created-while-full";
/** A byte of the first record of a segment: the batch header has 61. */
const FLIPPED_POSITION = 80;

const failingDevice: KernelFault = {
  volume: "loop",
  inject: ({ volume }) => volume.failDevice(),
  check: stillInSync,
  async heal({ nodes, victim, volume }) {
    await nodes.kill(victim);
    await volume.replaceDevice();
    await nodes.start(victim);
    return [];
  },
};

const fullVolume: KernelFault = {
  volume: "tmpfs",
  inject: ({ volume }) => volume.fill(),
  async check(scene) {
    const late = [...(await stillInSync(scene)), ...(await writeNewTopic(scene))];
    return late.filter((problem) => !passesTarget(problem, false));
  },
  async heal(scene) {
    const { nodes, victim, volume, admin } = scene;
    await volume.free();
    const log = nodes.outputOf(victim).slice(-2000);
    if (await restartIfExited(nodes, victim)) return [`node ${victim} has exited:\n${log}`];
    const wanted = { topic: LATE_TOPIC, replicas: NODES.length, msMax: IN_SYNC_MS_MAX };
    return await untilInSync(admin, wanted);
  },
};

const frozenFileSystem: KernelFault = {
  volume: "loop",
  inject: ({ volume }) => volume.freeze(),
  check: stillInSync,
  async heal({ nodes, victim, volume }) {
    await volume.thaw();
    // A node that has given up on its only directory exits, and its supervisor restarts it.
    await pause(3000);
    await restartIfExited(nodes, victim);
    return [];
  },
};

const flippedBit: KernelFault = {
  volume: "loop",
  overrides: ["odradek.scrub.interval.ms=3000"],
  topicConfigs: { "segment.ms": "2000" },
  async inject(scene) {
    const led = (await ledPartitions(scene)).find(({ leader }) => leader === scene.victim);
    const folder = join(scene.volume.logDirectory, `${scene.topic}-${led?.partition ?? 0}`);
    const [oldest, ...newer] = await segmentsIn(folder);
    if (oldest === undefined || newer.length === 0) throw new Error(`"${folder}" has not rolled`);
    await using file = await open(oldest, "r+");
    const { buffer } = await file.read(new Uint8Array(1), 0, 1, FLIPPED_POSITION);
    await file.write(Uint8Array.of((buffer[0] ?? 0) ^ 1), 0, 1, FLIPPED_POSITION);
    await file.sync();
  },
  check: () => Promise.resolve([]),
  // The comparison of the replicas at the end verifies the repair independently.
  async heal({ metric }) {
    const deadline = Date.now() + REPAIR_MS_MAX;
    while ((await metric("odradek_scrub_repairs_total")) === 0) {
      if (Date.now() > deadline) return ["the scrubber has repaired nothing"];
      await pause(500);
    }
    const damaged = await metric("odradek_scrub_damaged_segments_total");
    return damaged > 0 ? [] : ["the scrubber has not counted the damaged segment"];
  },
};

export const FAULTS: ReadonlyMap<string, KernelFault> = new Map([
  ["failing-device", failingDevice],
  ["full-volume", fullVolume],
  ["frozen-file-system", frozenFileSystem],
  ["flipped-bit", flippedBit],
]);

/** Also proves that the fault has had an effect. */
async function stillInSync(scene: Scene): Promise<string[]> {
  return (await ledPartitions(scene))
    .filter(({ inSync }) => inSync.includes(scene.victim))
    .map(({ partition }) => `node ${scene.victim} is still in the ISR of partition ${partition}`);
}

/** Creates a topic of which each node should lead a partition, and writes to all partitions. */
async function writeNewTopic({ admin, client }: Scene): Promise<string[]> {
  const topic = { name: LATE_TOPIC, partitions: NODES.length, replicationFactor: NODES.length };
  await ensureTopics(admin, [topic]);
  await using producer = new Producer(client, { deliveryTimeoutMs: PAUSE_MS_MAX });
  const sends = NODES.map((_, partition) =>
    producer.send({ topic: LATE_TOPIC, partition, value: "late" }).then(
      () => [],
      (error: unknown) => [`partition ${partition} of a new topic took no record: ${error}`],
    ),
  );
  return (await Promise.all(sends)).flat();
}

async function restartIfExited(nodes: TestCluster, id: number): Promise<boolean> {
  try {
    process.kill(nodes.pidOf(id), 0);
    return false;
  } catch {
    await nodes.start(id);
    return true;
  }
}
