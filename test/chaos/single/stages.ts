// One fault, from a cluster that is made for it to the check of what its clients were told:
// warm-up, steady, fault, impact, heal, recovery, check.

import { availableParallelism, loadavg } from "node:os";
import { seededRandom } from "@odradek/base";
import { Admin, Consumer, unwrap } from "@odradek/client";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { pause } from "../../harness/wait.ts";
import { HistoryRecorder } from "../../history/recorder.ts";
import { textOf } from "../../harness/commands.ts";
import { passesTarget } from "../../harness/verdicts.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { problemsOf, readAll } from "../../history/read_back.ts";
import { untilInSync, untilRead } from "../settled.ts";
import { Timeline } from "../timeline.ts";
import { patiently } from "../connection.ts";
import { Workload } from "../workload.ts";
import { NODES, type RackedCluster, type Surroundings } from "./clusters/racked_cluster.ts";
import { RackedContainers } from "./clusters/racked_containers.ts";
import { startRackedProcesses } from "./clusters/racked_processes.ts";
import type { Fault, Scene, Wound } from "./fault.ts";
import type { Outcome } from "./outcome.ts";
import { type Moments, timingOf } from "./timing.ts";

/** Of each node, by its id: what it has logged. */
export type Logs = Readonly<Record<string, string>>;

export interface Options {
  readonly on: "processes" | "compose";
  readonly seed: number;
  /** Of each stage. */
  readonly seconds: {
    readonly warmUp: number;
    readonly steady: number;
    readonly impact: number;
    readonly recovery: number;
  };
  readonly acks: 1 | -1;
  readonly replicas: number;
  /** A replica that was not in sync may lead, and what it lacks is lost. */
  readonly isUnclean: boolean;
}

const LAYOUT = { partitions: 6, group: "chaos-group" } as const;
const LOAD = { producers: 2, members: 2, recordsPerSecond: 100 } as const;
const IN_SYNC_MS_MAX = 60_000;
const SLICE_MS = 250;

interface Suffered {
  readonly what: string;
  readonly at: Moments;
  readonly problems: string[];
}

/** `name`: of the fault. */
export async function goThrough(
  name: string,
  fault: Fault,
  options: Options,
): Promise<{ readonly outcome: Outcome; readonly logs: Logs }> {
  await using cluster = await clusterOn(options.on, fault.surroundings ?? {});
  const topic = `chaos-${name}-${Date.now().toString(36)}`;
  const target = { ...LAYOUT, topic };
  await using client = patiently(cluster.addresses);
  const admin = new Admin(client);
  await createTopic(admin, topic, options);
  const folder = await temporaryFolder("history");
  await using history = new HistoryRecorder(`${folder}/history.jsonl`);
  const timeline = new Timeline();
  const { addresses } = cluster;
  const { acks, seed, seconds } = options;
  const workload = new Workload({ ...target, ...LOAD, addresses, history, timeline, acks });
  workload.start();
  const durationMs = seconds.impact * 1000;
  const scene = { cluster, admin, topic, random: seededRandom(seed), durationMs };
  const { what, at, problems } = await suffer(fault, scene, options);
  const loadPerCore = Number(((loadavg()[0] ?? 0) / availableParallelism()).toFixed(1));
  await workload.stopWriting();
  await untilRead(admin, workload, target);
  await workload.stopReading();
  await readAll({ consumer: new Consumer(client), admin, history }, target);
  problems.push(...await problemsOf(history), ...await differences(cluster, topic));
  unwrap((await admin.deleteTopics([topic])).get(topic));
  await removeFolder(folder);
  const { missedTargets, ...timing } = timingOf(timeline, fault, at);
  problems.push(...missedTargets.filter((missed) => !passesTarget(missed, false)));
  const seen = { ...timing, loadPerCore, ...figuresOf(timeline, at) };
  const logs: Record<string, string> = {};
  for (const id of NODES) logs[id] = await cluster.outputOf(id);
  return { outcome: { fault: name, on: options.on, seed, what, problems, ...seen }, logs };
}

/** From the warm-up to the end of the recovery. */
async function suffer(
  fault: Fault,
  scene: Scene,
  { seconds, replicas }: Options,
): Promise<Suffered> {
  const began = Date.now();
  await pause(seconds.warmUp * 1000);
  const steady = Date.now();
  await pause(seconds.steady * 1000);
  const faultAt = Date.now();
  const wound = await fault.begin(scene);
  const problems: string[] = [];
  let heal: number;
  try {
    // Filling a volume can take the whole duration on a busy machine.
    await pause(Math.max(faultAt + scene.durationMs - Date.now(), scene.durationMs / 2));
    problems.push(...await seenBy(wound));
  } finally {
    heal = Date.now();
    await wound.heal();
  }
  const healed = Date.now();
  const { admin, topic } = scene;
  problems.push(...await untilInSync(admin, { topic, replicas, msMax: IN_SYNC_MS_MAX }));
  const inSync = Date.now();
  await pause(seconds.recovery * 1000);
  const at = { began, steady, fault: faultAt, heal, healed, inSync, end: Date.now() };
  return { what: wound.what, at, problems };
}

function figuresOf(timeline: Timeline, at: Moments) {
  return {
    beganAt: at.began,
    steadyMs: at.steady - at.began,
    faultMs: at.fault - at.began,
    healMs: at.heal - at.began,
    endMs: at.end - at.began,
    acknowledged: timeline.acknowledgedCount,
    errors: Object.fromEntries(timeline.errors),
    slices: timeline.slices({ from: at.began, until: at.end }, SLICE_MS),
  };
}

async function clusterOn(on: Options["on"], surroundings: Surroundings): Promise<RackedCluster> {
  if (on === "compose") return await RackedContainers.start(surroundings);
  return await startRackedProcesses(surroundings);
}

async function createTopic(
  admin: Admin,
  name: string,
  { replicas, isUnclean }: Options,
): Promise<void> {
  const configs = {
    "min.insync.replicas": `${Math.max(1, replicas - 1)}`,
    "unclean.leader.election.enable": `${isUnclean}`,
  };
  const topic = { name, partitions: LAYOUT.partitions, replicationFactor: replicas, configs };
  await ensureTopics(admin, [topic]);
}

/** A cluster that does not answer is a problem, and no reason not to heal it. */
async function seenBy(wound: Wound): Promise<string[]> {
  try {
    return await wound.problems?.() ?? [];
  } catch (error) {
    return [`while it hurt: ${error}`];
  }
}

/** What `replicas verify` says of this topic that is not good. */
async function differences({ addresses }: RackedCluster, topic: string): Promise<string[]> {
  const lines = await textOf("replicas", "verify", "--bootstrap-server", addresses);
  const own = lines.split("\n").filter((line) => line.startsWith(`${topic}-`));
  if (own.length < LAYOUT.partitions) return [`replicas verify says: ${lines}`];
  return own.filter((line) => !/ (are|is) the same, /.test(line));
}
