// Consumers read from the node in their rack, and not from the leader. It is killed: how long do
// they stand still?

import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { Admin, connect, Consumer, Producer } from "@odradek/client";
import { NODES, startCluster, type TestCluster } from "../../harness/cluster.ts";
import { wholeNumber } from "../../harness/command_line.ts";
import { freePorts } from "../../harness/ports.ts";
import { pause } from "../../harness/wait.ts";
import { judgeUnlessSmoke, passesTarget } from "../../harness/verdicts.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { reportFailover } from "../failover/rows.ts";
import { javaCommand, timeOfDay } from "./clients.ts";

const TOPIC = { name: "near", replicas: [[1, 2, 3]] } as const;
const RACKS = ["a", "b", "c"];
const LEADER = 1;
const NEAR = { id: 2, rack: "b" } as const;
/** Of what consumers read, from the leader. */
const FAR_MAX = 0.01;
/** A program may have to be compiled first. */
const FIRST_MS_MAX = 60_000;
const S = 1000;
const EVERY_MS = 10;
const SELECTOR = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

const BYTES_OUT = new RegExp(
  `^kafka_server_brokertopicmetrics_bytesout_total\\{.*topic="${TOPIC.name}"`,
);

/** When each record came. */
type Arrivals = number[];

interface Reader {
  readonly name: string;
  readonly arrivals: Arrivals;
  readonly stop: () => void;
}

const { values } = parseArgs({
  options: {
    clients: { type: "string", default: "ours,java" },
    rounds: { type: "string", default: "1" },
    "before-s": { type: "string", default: "8" },
    "after-s": { type: "string", default: "10" },
  },
});

async function main(): Promise<number> {
  const gaps = new Map<string, number[]>();
  let isGood = true;
  for (let round = 0; round < wholeNumber("--rounds", values.rounds, 1); round++) {
    isGood = await runRound(gaps) && isGood;
  }
  for (const [name, times] of gaps) {
    reportFailover("the follower in a consumer's rack is killed", `${name} reads again`, times);
  }
  return isGood ? 0 : 1;
}

/** Adds the longest stall of each client to `gaps`. Returns whether the round has passed. */
async function runRound(gaps: Map<string, number[]>): Promise<boolean> {
  const firstPort = await freePorts(NODES.length);
  const metricsPortOf = (id: number): number => firstPort + id - 1;
  await using nodes = await startCluster({
    config: [`replica.selector.class=${SELECTOR}`],
    configOf: (id) => [
      `broker.rack=${RACKS[id - 1]}`,
      `odradek.metrics.listener=127.0.0.1:${metricsPortOf(id)}`,
    ],
  });
  await using cluster = connect(nodes.addresses);
  await ensureTopics(new Admin(cluster), [TOPIC]);
  const writing = new AbortController();
  const writer = write(nodes.addresses, writing.signal);
  const readers: Reader[] = [];
  using _readers = { [Symbol.dispose]: () => readers.forEach(({ stop }) => stop()) };
  for (const name of values.clients.split(",")) {
    readers.push(await readerOf(name, nodes));
  }
  for (const reader of readers) await untilReading(reader);
  const bytesOut = async (): Promise<readonly number[]> =>
    await Promise.all([LEADER, NEAR.id].map((id) => bytesOutOf(metricsPortOf(id))));
  const [farBefore = 0, nearBefore = 0] = await bytesOut();
  await pause(Number(values["before-s"]) * S);
  const [far = 0, near = 0] = await bytesOut();
  const [farBytes, nearBytes] = [far - farBefore, near - nearBefore];
  console.log(`bytes from the leader ${farBytes}, from the node in their rack ${nearBytes}`);
  const killedMs = Date.now();
  await nodes.kill(NEAR.id);
  console.log(`${timeOfDay(killedMs)} node ${NEAR.id} is killed`);
  await pause(Number(values["after-s"]) * S);
  // Otherwise a consumer that never continues would seem to have stalled only for --after-s.
  await Promise.all(readers.map(untilReading));
  writing.abort();
  await writer;
  const endMs = Date.now();
  // A follower that lags on a slow machine is not selected.
  let isGood = judgeUnlessSmoke("bytes from the rack", farBytes < nearBytes * FAR_MAX);
  for (const { name, arrivals } of readers) {
    const quiet = longest(arrivals, killedMs - 2 * S, killedMs);
    const gap = longest(arrivals, killedMs, endMs);
    const stood = `stood still for ${quiet} ms before, ${gap} ms after`;
    console.log(`${name}: ${arrivals.length} read; ${stood}`);
    if (!passesTarget("stall", gap <= S)) isGood = false;
    gaps.set(name, [...gaps.get(name) ?? [], gap]);
  }
  return isGood;
}

/** Waits for the next record. */
async function untilReading({ name, arrivals }: Reader): Promise<void> {
  const untilMs = Date.now() + FIRST_MS_MAX;
  const { length } = arrivals;
  while (arrivals.length === length) {
    if (Date.now() > untilMs) throw new Error(`${name} has read nothing for ${FIRST_MS_MAX} ms`);
    await pause(EVERY_MS);
  }
}

/** What consumers have got of the topic from a node. */
async function bytesOutOf(metricsPort: number): Promise<number> {
  const text = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
  const line = text.split("\n").find((one) => BYTES_OUT.test(one));
  return Number(line?.split(" ").at(-1) ?? 0);
}

async function write(addresses: string, signal: AbortSignal): Promise<void> {
  await using cluster = connect(addresses);
  await using producer = new Producer(cluster);
  for (let i = 0; !signal.aborted; i++) {
    void producer.send({ topic: TOPIC.name, value: `near ${i}` });
    await pause(EVERY_MS);
  }
}

async function readerOf(name: string, nodes: TestCluster): Promise<Reader> {
  const { addresses, folder } = nodes;
  switch (name) {
    case "ours":
      return ourReader(addresses);
    case "java": {
      const { version, command } = await javaCommand({ folder });
      const args = ["consume", addresses, TOPIC.name, "0", NEAR.rack];
      return programReader(`kafka-clients ${version}`, [...command, ...args]);
    }
    case "kcat": {
      const rack = ["-X", `client.rack=${NEAR.rack}`];
      const format = ["-u", "-q", "-f", "r %s\n"];
      const args = ["-C", "-b", addresses, "-t", TOPIC.name, ...format, ...rack];
      return programReader("kcat", ["kcat", ...args]);
    }
    default:
      throw new Error(`There is no client ${name}: ours, java and kcat are known`);
  }
}

function ourReader(addresses: string): Reader {
  const arrivals: Arrivals = [];
  const reading = new AbortController();
  const read = async (): Promise<void> => {
    await using cluster = connect(addresses);
    const consumer = new Consumer(cluster, { rack: NEAR.rack });
    const { signal } = reading;
    const records = consumer.consume({ topic: TOPIC.name, signal });
    for await (const _ of records) arrivals.push(Date.now());
  };
  void read();
  return { name: "@odradek/client", arrivals, stop: () => reading.abort() };
}

function programReader(name: string, [command = "", ...args]: readonly string[]): Reader {
  const arrivals: Arrivals = [];
  const child = spawn(command, args, { stdio: ["pipe", "pipe", "inherit"] });
  createInterface(child.stdout).on("line", (line) => {
    if (line.startsWith("r near")) arrivals.push(Date.now());
    else console.error(`${name}: ${line}`);
  });
  return { name, arrivals, stop: () => void child.kill("SIGKILL") };
}

/** Between two records, in ms; from the first to the last moment. */
function longest(arrivals: Arrivals, fromMs: number, toMs: number): number {
  const times = [fromMs, ...arrivals.filter((ms) => ms >= fromMs && ms <= toMs), toMs];
  return Math.max(...times.slice(1).map((ms, i) => ms - (times[i] as number)));
}

process.exit(await main());
