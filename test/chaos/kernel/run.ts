// Runs one kernel fault on a new cluster of three nodes under load, and checks the history of the
// clients and the bytes of the replicas.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Admin, Consumer } from "@odradek/client";
import { NODES, startCluster, type TestCluster } from "../../harness/cluster.ts";
import { freePorts } from "../../harness/ports.ts";
import { pause, until } from "../../harness/wait.ts";
import { HistoryRecorder } from "../../history/recorder.ts";
import { differencesOf } from "../../harness/log_files.ts";
import { forPrecision, passesTarget } from "../../harness/verdicts.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { problemsOf, readAll } from "../../history/read_back.ts";
import { patiently } from "../connection.ts";
import { untilInSync, untilRead } from "../settled.ts";
import { Timeline } from "../timeline.ts";
import { Workload } from "../workload.ts";
import { IN_SYNC_MS_MAX, type KernelFault, PAUSE_MS_MAX, type Scene } from "./faults.ts";
import { Volume } from "./volume.ts";

export interface RunOptions {
  /** The duration of the fault. */
  readonly seconds: number;
  /** Whether the fault hits the node of the active controller. */
  readonly hitsController: boolean;
  /** Whether `metadata.log.dir` is on a healthy volume. */
  readonly separatesMetadata: boolean;
  /** The path that the nodes' log files begin with; undefined: the logs are discarded. */
  readonly logPrefix: string | undefined;
}

export interface Verdict {
  readonly victim: number;
  /** The longest time for which a partition acknowledged no record. */
  readonly pauseMs: number;
  readonly acknowledged: number;
  readonly problems: readonly string[];
}

const TARGET = { topic: "kernel", partitions: 6, group: "kernel-group" } as const;
const LOAD = { producers: 2, members: 2, recordsPerSecond: forPrecision(200) } as const;
const WARM_UP_MS = 8000;
const RECOVERY_MS = 3000;

export async function runFault(fault: KernelFault, options: RunOptions): Promise<Verdict> {
  await using stack = new AsyncDisposableStack();
  const volumes: Volume[] = [];
  for (const _ of NODES) volumes.push(stack.use(await Volume.create(fault.volume)));
  const metricsPort = await freePorts(NODES.length + 1);
  const nodes = stack.use(
    await startCluster({
      config: fault.overrides,
      configOf: (id, folder) => [
        `log.dirs=${volumes[id - 1]?.logDirectory}`,
        `odradek.metrics.listener=127.0.0.1:${metricsPort + id}`,
        ...(options.separatesMetadata ? [`metadata.log.dir=${folder}`] : []),
      ],
    }),
  );
  stack.defer(() => saveLogs(nodes, options, "end"));
  const client = stack.use(patiently(nodes.addresses));
  const admin = new Admin(client);
  const { topic, partitions } = TARGET;
  const configs = { "min.insync.replicas": "2", ...fault.topicConfigs };
  const created = { name: topic, partitions, replicationFactor: NODES.length, configs };
  await ensureTopics(admin, [created]);
  const { leaderId } = await admin.describeQuorum();
  const victim = options.hitsController ? leaderId : (leaderId % NODES.length) + 1;
  const volume = volumes[victim - 1] as Volume;
  const metric = (name: string): Promise<number> => readMetric(metricsPort + victim, name);
  const scene = { nodes, client, admin, topic, victim, volume, metric };
  const verdict = await underLoad(fault, scene, options);
  const folders = volumes.map(({ logDirectory }) => logDirectory);
  const differences = await differencesOf(folders, TARGET).catch((error) => [String(error)]);
  return { ...verdict, problems: [...verdict.problems, ...differences] };
}

async function underLoad(fault: KernelFault, scene: Scene, options: RunOptions): Promise<Verdict> {
  const { nodes, client, admin, victim } = scene;
  await using history = new HistoryRecorder(join(nodes.folder, "history.jsonl"));
  const timeline = new Timeline();
  const { addresses } = nodes;
  const workload = new Workload({ ...TARGET, ...LOAD, addresses, history, timeline });
  workload.start();
  await until("the load has begun", () => timeline.acknowledgedCount > 0);
  await pause(WARM_UP_MS);
  const from = Date.now();
  const problems = await suffer(fault, scene, options);
  const pauseMs = timeline.unavailableMs({ from, until: Date.now() });
  if (!passesTarget("write pause", pauseMs <= PAUSE_MS_MAX)) {
    problems.push(`writes paused for more than ${PAUSE_MS_MAX} ms`);
  }

  await workload.stopWriting();
  await untilRead(admin, workload, TARGET).catch((error) => problems.push(String(error)));
  await workload.stopReading();
  await readAll({ consumer: new Consumer(client), admin, history }, TARGET);
  problems.push(...(await problemsOf(history)));
  return { victim, pauseMs, acknowledged: timeline.acknowledgedCount, problems };
}

/** Injects the fault, heals it, and waits until all replicas are in sync. Returns the problems. */
async function suffer(fault: KernelFault, scene: Scene, options: RunOptions): Promise<string[]> {
  const { nodes, admin, topic } = scene;
  const failed = (error: unknown): string[] => [String(error)];
  await fault.inject(scene);
  await pause(options.seconds * 1000);
  const problems = await fault.check(scene).catch(failed);
  await saveLogs(nodes, options, "fault");
  problems.push(...(await fault.heal(scene).catch(failed)));
  const wanted = { topic, replicas: NODES.length, msMax: IN_SYNC_MS_MAX };
  problems.push(...(await untilInSync(admin, wanted)));
  await pause(RECOVERY_MS);
  return problems;
}

async function readMetric(port: number, name: string): Promise<number> {
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  const samples = text.split("\n").filter((line) => line.split(/[ {]/)[0] === name);
  return samples.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
}

/** A restart discards a node's output, so it is saved before the fault is healed too. */
async function saveLogs(
  nodes: TestCluster,
  { logPrefix }: RunOptions,
  stage: "fault" | "end",
): Promise<void> {
  if (logPrefix === undefined) return;
  for (const id of NODES) await writeFile(`${logPrefix}-${id}-${stage}.log`, nodes.outputOf(id));
}
