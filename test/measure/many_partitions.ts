// Many partitions, made by as many requests as there are topics, on three controllers and three
// brokers: how long a request takes, how large the snapshot of the metadata is, how soon a
// controller that was killed is back, and what those feel of all that who write meanwhile.

import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Admin, connect } from "@odradek/client";
import {
  CONTROLLERS,
  DEDICATED_ROLES,
  startCluster,
  type TestCluster,
} from "../harness/cluster.ts";
import { LoadProcess } from "../harness/load_process.ts";
import { median, p99, quantile } from "../harness/statistics.ts";
import { forPrecision, reportRows, Verdicts } from "../harness/verdicts.ts";
import { LAZY_REACTORS, TEST_REACTORS } from "../harness/processes.ts";
import { pause } from "../harness/wait.ts";
import { ensureTopics } from "../harness/topics.ts";
import { countText, numberText, rangeText } from "./bench/table.ts";

const S = 1000;
const ALL_MS_MAX = 60 * S;
const REQUEST_MS_MAX = 2 * S;
const READY_MS_MAX = 3 * S;
const P99_RATIO_MAX = 3;
/** Below it, times differ by chance. */
const P99_MS_MIN = 1;
const LOOK_MS = 20;
/** Topics made before anything is measured: what runs for the first time is compiled then. */
const WARMING = forPrecision(40);
/** One start is over before a hundredth of the records can tell much. */
const RESTARTS = forPrecision(3);
const SNAPSHOT_MS_MAX = 120 * S;
/** So that there is one of all partitions soon, and no other one before the end. */
const SNAPSHOTS = `metadata.log.max.snapshot.interval.ms=${forPrecision(60_000)}`;
const LOAD = { topic: "written", partitions: 6 } as const;

interface Options {
  readonly topics: number;
  readonly partitions: number;
  readonly replicas: number;
  /** A request is sent so long after the one before it, or when that is answered. */
  readonly everyMs: number;
  readonly recordsPerSecond: number;
  readonly quietMs: number;
  readonly reactors: number;
}

async function main(options: Options): Promise<number> {
  const { topics, partitions, replicas, quietMs, recordsPerSecond, reactors } = options;
  const verdicts = new Verdicts();
  const config = [`odradek.reactors=${reactors}`, LAZY_REACTORS, SNAPSHOTS];
  await using nodes = await startCluster({ nodes: DEDICATED_ROLES, config });
  await using cluster = connect(nodes.addresses);
  const admin = new Admin(cluster);
  const written = { name: LOAD.topic, partitions: LOAD.partitions, replicationFactor: 3 };
  await ensureTopics(admin, [written]);
  using load = new LoadProcess(nodes.addresses, { ...LOAD, recordsPerSecond });
  await make(admin, { ...options, topics: WARMING, name: "warming" });
  await pause(quietMs);
  await load.sample();
  await pause(quietMs);
  const atRest = (await load.nonEmptySample()).times;
  const idle = p99(atRest);
  console.log(`a produce, idle: ${quantilesOf(atRest)}`);
  const [ratios, reloadsMs]: [number[], number[]] = [[], []];
  const within = async (what: string): Promise<void> => {
    const taken = (await load.nonEmptySample()).times;
    const ratio = p99(taken) / Math.max(idle, P99_MS_MIN);
    ratios.push(p99(taken) / idle);
    const name = `p99 of a produce ${what}: ${P99_RATIO_MAX} times as long at most`;
    const seen = `${ratio.toFixed(2)} times, ${quantilesOf(taken)}`;
    verdicts.target(name, ratio <= P99_RATIO_MAX, seen);
  };

  const from = performance.now();
  const tookMs = await make(admin, { ...options, name: "many" });
  const allMs = performance.now() - from;
  await within("while topics are made");
  const what = `${topics * partitions} partitions of ${replicas}`;
  verdicts.target(`${what} in ${ms(ALL_MS_MAX)}`, allMs <= ALL_MS_MAX, ms(allMs));
  const longest = Math.max(...tookMs);
  const range = `p50 ${ms(median(tookMs))}, p99 ${ms(p99(tookMs))}, longest ${ms(longest)}`;
  verdicts.target(`no request over ${ms(REQUEST_MS_MAX)}`, longest <= REQUEST_MS_MAX, range);

  const bytes = await snapshotBytes(nodes, admin);
  console.log(`the newest snapshot: ${(bytes / 1e6).toFixed(2)} MB`);
  await pause(quietMs);
  await within("while all six take snapshots, and after");
  for (const isActive of [false, true]) {
    const readyMs = await restarts(nodes, admin, isActive);
    reloadsMs.push(...readyMs);
    const name = isActive ? "the active controller" : "a controller";
    const isSo = Math.max(...readyMs) <= READY_MS_MAX;
    const seen = readyMs.map(ms).join(", ");
    verdicts.target(`${name} is back in ${ms(READY_MS_MAX)} and has everything`, isSo, seen);
    await within(`while ${name} is killed and started, ${RESTARTS} times`);
  }
  const { failed } = await load.sample("stop");
  verdicts.add("all that was written was taken", failed === 0, `${failed} were not`);
  report(options, { allMs, longest, bytes, ratios, reloadsMs });
  return verdicts.end();
}

function report(
  { topics, partitions }: Options,
  seen: Record<"allMs" | "longest" | "bytes", number> & Record<"ratios" | "reloadsMs", number[]>,
): void {
  const scenario = `Three controllers and three brokers create ${countText(topics)} topics of ` +
    `${partitions} partitions in ${countText(seen.allMs / S)} s`;
  const result = `The slowest request takes ${ms(seen.longest)}. A metadata snapshot has ` +
    `${numberText(seen.bytes / 1e6)} MB, and a killed controller reloads the metadata in ` +
    `${rangeText(seen.reloadsMs, countText)} ms. Produce p99 is ${rangeText(seen.ratios)} times ` +
    "as high during creation, snapshots and controller failover.";
  reportRows({ table: "scale", rows: [{ scenario, result }] });
}

async function restarts(nodes: TestCluster, admin: Admin, isActive: boolean): Promise<number[]> {
  const readyMs: number[] = [];
  for (let i = 0; i < RESTARTS; i++) {
    const { leaderId } = await admin.describeQuorum();
    const id = CONTROLLERS.find((one) => (one === leaderId) === isActive) ?? leaderId;
    readyMs.push(await restart(nodes, admin, id));
    await pause(S);
  }
  return readyMs;
}

/** How long each request took, in ms. */
async function make(
  admin: Admin,
  { topics, partitions, replicas: replicationFactor, everyMs, name }: Options & {
    readonly name: string;
  },
): Promise<number[]> {
  const tookMs: number[] = [];
  const began = performance.now();
  for (let i = 0; i < topics; i++) {
    await pause(began + i * everyMs - performance.now());
    const topic = { name: `${name}-${i}`, partitions, replicationFactor };
    const from = performance.now();
    await ensureTopics(admin, [topic]);
    tookMs.push(performance.now() - from);
  }
  return tookMs;
}

/** Of the newest one of the active controller, when it has one that was taken after all this. */
async function snapshotBytes(nodes: TestCluster, admin: Admin): Promise<number> {
  const { leaderId, highWatermark } = await admin.describeQuorum();
  const folder = nodes.metadataFolderOf(leaderId);
  const deadline = performance.now() + SNAPSHOT_MS_MAX;
  for (;;) {
    const names = (await readdir(folder)).filter((name) => name.endsWith(".checkpoint")).sort();
    const newest = names.at(-1) ?? "";
    if (Number.parseInt(newest, 10) >= highWatermark) {
      return (await stat(join(folder, newest))).size;
    }
    if (performance.now() > deadline) throw new Error(`No snapshot after ${newest} comes`);
    await pause(LOOK_MS);
  }
}

/** SIGKILL, and a start. Resolves with the ms until it has what is committed. */
async function restart(nodes: TestCluster, admin: Admin, id: number): Promise<number> {
  await nodes.kill(id);
  const from = performance.now();
  await nodes.start(id);
  for (;;) {
    const { voters, highWatermark } = await admin.describeQuorum();
    const isBack = voters.some((one) => one.id === id && one.endOffset >= highWatermark);
    if (isBack) return performance.now() - from;
    await pause(LOOK_MS);
  }
}

function quantilesOf(times: readonly number[]): string {
  const parts = [0.5, 0.9, 0.99].map((part) => ms(quantile(times, part)));
  return `p50 ${parts[0]}, p90 ${parts[1]}, p99 ${parts[2]}`;
}

function ms(value: number): string {
  return `${value < 10 ? value.toFixed(1) : Math.round(value)} ms`;
}

function optionsFrom(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      topics: { type: "string", default: "1000" },
      partitions: { type: "string", default: "20" },
      replicas: { type: "string", default: "1" },
      // So that all are made within the minute that there is for them.
      "every-ms": { type: "string", default: "58" },
      "records-s": { type: "string", default: "200" },
      "quiet-s": { type: "string", default: "10" },
      reactors: { type: "string", default: TEST_REACTORS },
    },
  });
  return {
    topics: Number(values.topics),
    partitions: Number(values.partitions),
    replicas: Number(values.replicas),
    everyMs: Number(values["every-ms"]),
    recordsPerSecond: Number(values["records-s"]),
    quietMs: Number(values["quiet-s"]) * S,
    reactors: Number(values.reactors),
  };
}

process.exit(await main(optionsFrom(process.argv.slice(2))));
