// What scrapes of metrics cost: how much processor time they add to that of writing; and, with many
// partitions, how long one takes, and how much longer a small request takes meanwhile.

import { parseArgs } from "node:util";
import { Admin, connect, Producer } from "@odradek/client";
import { cpuMs } from "../harness/costs.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { median } from "../harness/statistics.ts";
import { forPrecision, reportRows, Verdicts } from "../harness/verdicts.ts";
import { startProcess } from "../harness/processes.ts";
import { pause } from "../harness/wait.ts";
import { ensureTopics } from "../harness/topics.ts";
import { countText, numberText } from "./bench/table.ts";
import { type Longest, Pinger } from "./pinger.ts";
import { Scraper } from "./scraper.ts";

const SCRAPE_MS_MAX = 100;
const PAUSE_MS_MAX = 2;
const COST_MAX = 0.03;
const TOPIC_PARTITIONS = 100;
const SCRAPES = forPrecision(15);
/** What is told is so old at most: a scrape sooner costs nothing. */
const KEPT_MS = 1000;
const VALUE = Buffer.alloc(1000, "x");

interface Options {
  readonly partitions: number;
  readonly megabytes: number;
  readonly rounds: number;
}

async function main({ partitions, megabytes, rounds }: Options): Promise<number> {
  const verdicts = new Verdicts();
  const folder = await temporaryFolder("scrapes");
  const port = await freePorts(2);
  const overrides = [`odradek.metrics.listener=127.0.0.1:${port + 1}`];
  const node = await startProcess({ port, dataDir: folder, overrides });
  const url = `http://127.0.0.1:${port + 1}/metrics`;
  const cluster = connect(node.address);
  const scraper = new Scraper();
  try {
    const admin = new Admin(cluster);
    const make = async (i: number): Promise<void> => {
      const topic = { name: `topic-${i}`, partitions: TOPIC_PARTITIONS };
      await ensureTopics(admin, [topic]);
    };
    await make(0);
    await scraper.scrape(url);
    const cost = await costOf({ scraper, url, pid: node.pid, megabytes, rounds }, cluster);
    const name = `scrapes every second cost ${COST_MAX * 100} % more of writing at most`;
    verdicts.target(name, cost <= COST_MAX, `${(cost * 100).toFixed(1)} %`);
    for (let i = 1; i < partitions / TOPIC_PARTITIONS; i++) await make(i);
    const scrape = await measurePauses({ scraper, url, pid: node.pid }, port, verdicts);
    const scenario = `Prometheus scrapes ${countText(partitions)} partitions ` +
      `(${numberText(scrape.megabytes)} MB)`;
    const result = `${countText(scrape.ms)} ms; a client's longest wait is ` +
      `${numberText(scrape.waitMs)} ms (medians). With ${TOPIC_PARTITIONS} partitions, one ` +
      `scrape per second changes the CPU time of writing by ${(cost * 100).toFixed(1)} %.`;
    reportRows({ table: "scale", rows: [{ scenario, result }] });
  } finally {
    cluster.close();
    await scraper.close();
    await node.stop();
    await removeFolder(folder);
  }
  return verdicts.end();
}

/** A node's metrics, and who asks for them. */
interface Scraped {
  readonly scraper: Scraper;
  readonly url: string;
  readonly pid: number;
}

/** How long a scrape takes; and the longest that a small request does, beside one and without. */
async function measurePauses(
  { scraper, url, pid }: Scraped,
  port: number,
  verdicts: Verdicts,
): Promise<Record<"ms" | "megabytes" | "waitMs", number>> {
  const alone: number[] = [];
  let megabytes = 0;
  for (let i = 0; i < SCRAPES; i++) {
    await pause(KEPT_MS);
    const { ms, bytes } = await scraper.scrape(url);
    alone.push(ms);
    megabytes = bytes / 1e6;
  }
  const ms = median(alone);
  const what = `a scrape (${megabytes.toFixed(1)} MB) takes ${SCRAPE_MS_MAX} ms at most`;
  verdicts.target(what, ms <= SCRAPE_MS_MAX, `${ms.toFixed(0)} ms, median of ${SCRAPES}`);
  const pinger = await Pinger.open({ port, pid, thread: "reactor-0" });
  const [quiet, busy]: [Longest[], Longest[]] = [[], []];
  for (let i = 0; i < SCRAPES; i++) {
    await pause(KEPT_MS);
    const until = performance.now() + ms;
    quiet.push(await pinger.longestUntil(() => performance.now() >= until));
    let isDone = false;
    const scraping = scraper.scrape(url).finally(() => (isDone = true));
    busy.push(await pinger.longestUntil(() => isDone));
    await scraping;
  }
  pinger.close();
  const of = (all: readonly Longest[], which: keyof Longest): number =>
    median(all.map((one) => one[which]));
  const longer = of(busy, "ownMs") - of(quiet, "ownMs");
  const told = (which: keyof Longest): string =>
    `${of(busy, which).toFixed(2)} instead of ${of(quiet, which).toFixed(2)} ms`;
  const name = `and stops no reactor for more than ${PAUSE_MS_MAX} ms`;
  const whole = `waits for a processor included, ${told("ms")}`;
  verdicts.target(name, longer <= PAUSE_MS_MAX, `${told("ownMs")}; ${whole}`);
  return { ms, megabytes, waitMs: of(busy, "ms") };
}

interface CostOptions extends Scraped {
  readonly megabytes: number;
  readonly rounds: number;
}

/**
 * How much more processor time is needed for what is written in a second if somebody scrapes in it.
 * Machines change their speed from second to second: a little is written without a scrape, and as
 * much with one, again and again.
 */
async function costOf(
  { scraper, url, pid, megabytes, rounds }: CostOptions,
  cluster: ReturnType<typeof connect>,
): Promise<number> {
  const costs: number[] = [];
  for (let i = 0; i < rounds; i++) {
    const from = performance.now();
    const alone = await writeMs(cluster, pid, megabytes);
    const seconds = (performance.now() - from) / 1000;
    await pause(Math.max(0, KEPT_MS - seconds * 1000));
    const scraping = scraper.scrape(url);
    const scraped = await writeMs(cluster, pid, megabytes);
    await scraping;
    costs.push((scraped - alone) * seconds / alone);
  }
  // Processor time is told in whole ticks: a mean, without what something else has disturbed.
  const [from, to] = [Math.floor(rounds / 4), Math.ceil(rounds * 3 / 4)];
  const middle = costs.sort((a, b) => a - b).slice(from, to);
  return middle.reduce((sum, cost) => sum + cost, 0) / middle.length;
}

async function writeMs(
  cluster: ReturnType<typeof connect>,
  pid: number,
  megabytes: number,
): Promise<number> {
  const before = cpuMs(pid);
  await using producer = new Producer(cluster);
  for (let i = 0; i < megabytes; i++) {
    const sends = Array.from({ length: 1000 }, (_, record) =>
      producer.send({ topic: "topic-0", partition: record % 10, value: VALUE })
    );
    await Promise.all(sends);
  }
  return cpuMs(pid) - before;
}

const { values } = parseArgs({
  options: {
    partitions: { type: "string", default: "10000" },
    megabytes: { type: "string", default: "100" },
    rounds: { type: "string", default: "40" },
  },
});
process.exit(
  await main({
    partitions: Number(values.partitions),
    megabytes: Number(values.megabytes),
    rounds: Number(values.rounds),
  }),
);
