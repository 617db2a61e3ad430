// What a node that has come to rest keeps in anonymous memory for each partition, connection and
// group that nobody uses, and how long it takes to start over such partitions. A partition holds
// one record, a connection has asked one thing, a group has an offset and no member.

import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Admin, connect, Producer } from "@odradek/client";
import { anonymousBytes } from "../harness/costs.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { median } from "../harness/statistics.ts";
import { RawConnection } from "./bench/raw_connection.ts";
import { metadataFrame } from "./bench/requests.ts";
import { countText } from "./bench/table.ts";
import { reportRestart } from "./restart_time.ts";
import {
  LAZY_REACTORS,
  type NodeProcess,
  startProcess,
  TEST_REACTORS,
} from "../harness/processes.ts";
import { forPrecision, passesTarget, reportRows } from "../harness/verdicts.ts";
import { ensureTopics } from "../harness/topics.ts";

const KB = 1000;
const MB = 1024 * 1024;
/** At rest: what it holds has changed by no more than this for so long. */
const REST_BYTES = MB / 2;
const REST_MS = forPrecision(15_000);
const REST_MS_MAX = forPrecision(120_000);
const TOPIC_PARTITIONS = 100;
/** Made before anything is measured: what is compiled and opened for the first ones stays. */
const FIRST = 100;
/** Of partitions, which are opened by more code. */
const FIRST_PARTITIONS = forPrecision(500);

interface Bounds {
  readonly kilobytes: number;
  readonly cleanMs?: number;
  readonly killedMs?: number;
}

const BOUNDS = {
  partition: { kilobytes: 2, cleanMs: 2000, killedMs: 5000 },
  connection: { kilobytes: 20 },
} as const satisfies Record<string, Bounds>;

interface Run {
  readonly count: number;
  readonly reactors: number;
  readonly problems: string[];
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      only: { type: "string", default: "partitions,connections,groups" },
      partitions: { type: "string", default: "3000" },
      connections: { type: "string", default: "5000" },
      groups: { type: "string", default: "5000" },
      reactors: { type: "string", default: TEST_REACTORS },
    },
  });
  const parts = { partitions, connections, groups };
  const problems: string[] = [];
  const only = values.only.split(",");
  for (const [name, part] of Object.entries(parts)) {
    if (!only.includes(name)) continue;
    const count = Number(values[name as keyof typeof parts]);
    await part({ count, reactors: Number(values.reactors), problems });
  }
  const missed = problems.filter((problem) => !passesTarget(problem, false));
  for (const problem of missed) console.log(`FAIL ${problem}`);
  return missed.length === 0 ? 0 : 1;
}

/** A node over a folder of its own, and another process of it. */
interface House {
  node: NodeProcess;
  restart(how: "stop" | "kill"): Promise<number>;
}

async function withNode(reactors: number, use: (house: House) => Promise<void>): Promise<void> {
  const dataDir = await temporaryFolder("idle-cost");
  const port = await freePort();
  const overrides = [`odradek.reactors=${reactors}`, LAZY_REACTORS, "max.connections=100000"];
  const start = () => startProcess({ port, dataDir, overrides, readyMsMax: 600_000 });
  const house: House = {
    node: await start(),
    restart: async (how) => {
      if (how === "stop") await house.node.stop();
      else await house.node.kill();
      house.node = await start();
      return Number(/ready in (\d+) ms/.exec(house.node.output())?.[1]);
    },
  };
  try {
    await use(house);
  } finally {
    await house.node.stop();
    await removeFolder(dataDir);
  }
}

/** Of a node at rest: the median of that time, for what it does by itself leaves garbage. */
async function atRest({ pid }: NodeProcess): Promise<number> {
  const untilMs = performance.now() + REST_MS_MAX;
  let [seen, sinceMs] = [[anonymousBytes(pid)], performance.now()];
  while (performance.now() < untilMs && performance.now() - sinceMs < REST_MS) {
    await delay(1000);
    const now = anonymousBytes(pid);
    const isSteady = Math.abs(now - (seen[0] ?? 0)) <= REST_BYTES;
    if (isSteady) seen.push(now);
    else [seen, sinceMs] = [[now], performance.now()];
  }
  return median(seen);
}

function tell(
  { count, problems }: Run,
  row: { readonly what: string; readonly bytes: number; readonly before: number },
  kilobytesMax?: number,
): void {
  const each = (row.bytes - row.before) / count / KB;
  const bound = kilobytesMax === undefined ? "" : `, at most ${kilobytesMax} kB`;
  const megabytes = `${(row.before / MB).toFixed(1)} MB, then ${(row.bytes / MB).toFixed(1)} MB`;
  console.log(`${count} ${row.what}: ${each.toFixed(2)} kB each${bound} (${megabytes})`);
  const idle = `${countText(count)} ${row.what}`;
  reportRows({ table: "idle", rows: [{ idle, "kB of memory for each": each.toFixed(1) }] });
  if (kilobytesMax !== undefined && each > kilobytesMax) {
    problems.push(`${row.what}: ${each.toFixed(2)} kB each`);
  }
}

async function partitions(run: Run): Promise<void> {
  const { count, reactors } = run;
  const { kilobytes } = BOUNDS.partition;
  await withNode(reactors, async (house) => {
    const make = (from: number) => makePartitions(house.node, { from, count });
    await makePartitions(house.node, { from: 0, count: FIRST_PARTITIONS });
    await house.restart("stop");
    const startedBefore = await atRest(house.node);
    // The first ones are not counted: what is compiled while they are made stays.
    await make(FIRST_PARTITIONS);
    const before = await atRest(house.node);
    await make(FIRST_PARTITIONS + count);
    const made = { what: "new partitions", bytes: await atRest(house.node), before };
    tell(run, made, kilobytes);
    await house.restart("stop");
    const bytes = await atRest(house.node);
    const restarted = { what: "partitions after a restart", bytes, before: startedBefore };
    tell({ ...run, count: 2 * count }, restarted, kilobytes);
  });
  await withNode(reactors, async (house) => await starts(run, house));
}

async function starts({ count, problems }: Run, house: House): Promise<void> {
  const { cleanMs, killedMs } = BOUNDS.partition;
  await makePartitions(house.node, { from: 0, count });
  const clean = await house.restart("stop");
  const killed = await house.restart("kill");
  console.log(`ready after a clean stop in ${clean} ms, after a kill in ${killed} ms`);
  reportRestart(`${countText(count)} idle partitions`, clean, killed);
  // What is asked for is asked for 3,000.
  if (count > 3000) return;
  if (clean > cleanMs) problems.push(`a start took ${clean} ms, at most ${cleanMs}`);
  if (killed > killedMs) problems.push(`a start after a kill took ${killed} ms`);
}

/** Each holds a record. */
async function makePartitions(
  { address }: NodeProcess,
  { from, count }: { readonly from: number; readonly count: number },
): Promise<void> {
  const cluster = connect(address, { requestTimeoutMs: 120_000 });
  const admin = new Admin(cluster);
  const producer = new Producer(cluster, { acks: 1 });
  for (let at = from; at < from + count; at += TOPIC_PARTITIONS) {
    const partitions = Math.min(TOPIC_PARTITIONS, from + count - at);
    const topic = { name: `idle-${at}`, partitions, replicationFactor: 1 };
    await ensureTopics(admin, [topic]);
    await Promise.all(Array.from({ length: partitions }, (_, partition) =>
      producer.send({ topic: topic.name, partition, value: new Uint8Array(100) })));
  }
  await producer.close();
  await cluster[Symbol.asyncDispose]();
}

async function connections(run: Run): Promise<void> {
  await withNode(run.reactors, async ({ node }) => {
    const open: RawConnection[] = [];
    for (let i = 0; i < FIRST; i++) open.push(await idleConnection(node));
    const before = await atRest(node);
    for (let i = 0; i < run.count; i++) open.push(await idleConnection(node));
    const bytes = await atRest(node);
    tell(run, { what: "connections", bytes, before }, BOUNDS.connection.kilobytes);
    for (const one of open) one.close();
  });
}

/** It has asked one thing, and been answered. */
async function idleConnection({ port }: NodeProcess): Promise<RawConnection> {
  const answered = Promise.withResolvers<void>();
  const connection = await RawConnection.open({ host: "127.0.0.1", port }, {
    answered: () => answered.resolve(),
    caughtUp: () => undefined,
    broken: answered.reject,
  });
  connection.send(metadataFrame());
  await answered.promise;
  return connection;
}

async function groups(run: Run): Promise<void> {
  await withNode(run.reactors, async ({ node }) => {
    await makePartitions(node, { from: 0, count: 1 });
    await makeGroups(node, { from: 0, count: FIRST });
    const before = await atRest(node);
    await makeGroups(node, { from: FIRST, count: run.count });
    tell(run, { what: "consumer groups", bytes: await atRest(node), before });
  });
}

async function makeGroups(
  { address }: NodeProcess,
  { from, count }: { readonly from: number; readonly count: number },
): Promise<void> {
  const cluster = connect(address, { requestTimeoutMs: 120_000 });
  const admin = new Admin(cluster);
  for (let i = from; i < from + count; i++) {
    const offset = { topic: "idle-0", partition: 0, offset: 1 };
    await admin.alterGroupOffsets(`group-${i}`, [offset]);
  }
  await cluster[Symbol.asyncDispose]();
}

process.exit(await main());
