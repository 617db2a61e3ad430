// The p99 latency of a producer with ten open tabs and with none.
//
// A user's browser is not on the broker's machine. So Chromium first records the calls of each tab
// and exits, and another process replays those calls at their recorded rate.
//
// The machine's own latency drifts severalfold within seconds, so separate rounds cannot be
// compared. Instead, each second's calls are sent in its first 400 ms, and the console is idle in
// its second half. All records count as "with tabs", and those of the idle halves as "without".
// Noisy seconds pull the ratio towards 1, so the median ratio of short blocks must pass as well.

import { setTimeout as delay } from "node:timers/promises";
import type { Cluster } from "@odradek/client";
import { median, p99 } from "../../harness/statistics.ts";
import { forPrecision } from "../../harness/verdicts.ts";
import { launchBrowser, openTab, visit } from "../../console/browser.ts";
import { type RecordedCall, Replayer } from "./replayer.ts";
import { type MeasurementRun, startMeasuredNode } from "./single_node.ts";

const TABS = [
  "/",
  "/",
  "/topics",
  "/topics/load",
  "/topics/load?live=1",
  "/topics/load/partitions",
  "/groups",
  "/groups?id=reader-0",
  "/brokers",
  "/clients",
];
const PARTITIONS = 12;
const RECORDED_SECONDS = forPrecision(30);
const MEASURED_SECONDS = 240;
/** The share of a second in which its calls start, and the time from which it counts as idle. */
const [CALLING_SHARE, IDLE_FROM_MS] = [0.4, 500];
const SEND_EVERY_MS = 2;
const BLOCK_SECONDS = 10;
const RESAMPLES = 200;
const RATIO_MAX = 1.1;

/** The latencies of one second's records, in ms. */
interface Second {
  readonly all: number[];
  readonly idle: number[];
}

/** Sends 1 KiB with acks=all at a fixed rate. */
async function produce(
  producer: ReturnType<Cluster["producer"]>,
  count: number,
): Promise<Second[]> {
  const seconds = Array.from({ length: count }, (): Second => ({ all: [], idle: [] }));
  const value = Buffer.alloc(1024, "x");
  const sends: Promise<void>[] = [];
  for (const originMs = performance.now(); ; await delay(SEND_EVERY_MS)) {
    const atMs = performance.now() - originMs;
    const second = seconds[Math.floor(atMs / 1000)];
    if (second === undefined) break;
    const sent = producer.send({ topic: "load", partition: sends.length % PARTITIONS, value });
    const note = (): void => {
      const latencyMs = performance.now() - originMs - atMs;
      second.all.push(latencyMs);
      if (atMs % 1000 >= IDLE_FROM_MS) second.idle.push(latencyMs);
    };
    sends.push(sent.then(note));
  }
  await Promise.all(sends);
  return seconds;
}

function p99sOf(seconds: readonly Second[]): { without: number; withTabs: number } {
  const without = p99(seconds.flatMap(({ idle }) => idle));
  return { without, withTabs: p99(seconds.flatMap(({ all }) => all)) };
}

function ratioOf(seconds: readonly Second[]): number {
  const { without, withTabs } = p99sOf(seconds);
  return withTabs / without;
}

type Blocks = readonly (readonly Second[])[];

/** Reports a ratio with its 90 % confidence interval, from resampled blocks. */
function reportRatio(
  { report }: MeasurementRun,
  blocks: Blocks,
  [name, statistic]: readonly [string, (blocks: Blocks) => number],
): void {
  const any = () => blocks[Math.floor(Math.random() * blocks.length)] ?? [];
  const ratios = Array.from({ length: RESAMPLES }, () => statistic(blocks.map(any)));
  ratios.sort((a, b) => a - b);
  const interval = [0.05, 0.95].map((share) => ratios[share * RESAMPLES]?.toFixed(3)).join(" to ");
  const ratio = statistic(blocks);
  report(`ratio of p99, ${name}: ${ratio.toFixed(3)} (${interval})`, ratio <= RATIO_MAX);
}

async function recordCalls(url: string, during: () => Promise<unknown>): Promise<RecordedCall[]> {
  await using browser = await launchBrowser();
  const context = (await openTab(browser, url)).page.context();
  for (const path of TABS) await visit(await context.newPage(), path);
  const calls: RecordedCall[] = [];
  const startMs = performance.now();
  context.on("request", (request) => {
    const name = new URL(request.url()).pathname.replace("/api/", "");
    calls.push({ atMs: performance.now() - startMs, name, input: request.postDataJSON() });
  });
  await during();
  return [...calls];
}

export async function measureTabs(run: MeasurementRun): Promise<void> {
  await using measured = await startMeasuredNode();
  const { cluster, url } = measured;
  const others = Array.from({ length: 20 }, (_, i) => `topic-${i}`);
  await cluster.admin.createTopics(
    ["load", ...others].map((name) => ({ name, partitions: PARTITIONS })),
  );
  const offsets = Array.from({ length: PARTITIONS }, (_, partition) => ({
    topic: "load",
    partition,
    offset: 0,
  }));
  for (let i = 0; i < 20; i++) await cluster.admin.alterGroupOffsets(`reader-${i}`, offsets);
  const producer = cluster.producer({ lingerMs: 0 });
  const recorded = await recordCalls(url, () => produce(producer, RECORDED_SECONDS));
  const calls = recorded.map(({ atMs, ...call }) => {
    const intoSecondMs = atMs % 1000;
    return { ...call, atMs: atMs - intoSecondMs + intoSecondMs * CALLING_SHARE };
  });
  using replayer = new Replayer(url);
  await replayer.replay([]);
  const round = async (): Promise<Second[]> => {
    const both = [produce(producer, RECORDED_SECONDS), replayer.replay(calls)] as const;
    const [seconds, endsMs] = await Promise.all(both);
    // A half in which a call ends was not idle.
    for (const ms of endsMs) {
      if (ms % 1000 >= IDLE_FROM_MS) seconds[Math.floor(ms / 1000)]?.idle.splice(0);
    }
    return seconds;
  };
  // The first round warms up the producer, the node and the replayer.
  await round();
  const seconds: Second[] = [];
  while (seconds.length < MEASURED_SECONDS * run.scale) {
    seconds.push(...(await round()));
    console.log(`${seconds.length} s measured`);
  }
  const { without, withTabs } = p99sOf(seconds);
  const overruns = seconds.filter(({ idle }) => idle.length === 0).length;
  const rate = (calls.length / RECORDED_SECONDS).toFixed(1);
  console.log(`${rate} calls per second; ${overruns} seconds had no idle half`);
  console.log(`p99: ${without.toFixed(2)} ms without, ${withTabs.toFixed(2)} ms with tabs`);
  const blocks = [...Map.groupBy(seconds, (_, i) => Math.floor(i / BLOCK_SECONDS)).values()];
  reportRatio(run, blocks, ["all records", (some) => ratioOf(some.flat())]);
  reportRatio(run, blocks, ["median of blocks", (some) => median(some.map(ratioOf))]);
}
