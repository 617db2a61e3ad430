// The time until each list appears with 10,000 partitions and 1,000 groups: from the start of a
// page load until its first row is visible. The node has cached nothing of the cluster by then.

import type { Page } from "playwright-core";
import { launchBrowser, openTab, visit } from "../../console/browser.ts";
import { ConsoleClient, sendEach } from "../../console/secured.ts";
import { median } from "../../harness/statistics.ts";
import { forPrecision } from "../../harness/verdicts.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { type MeasuredNode, type MeasurementRun, startMeasuredNode } from "./single_node.ts";

const TARGET_MS = 1000;
const ROUNDS = forPrecision(3);
const PARTITIONS_PER_TOPIC = 10;

/** The URL of each list, and an element of its first row. */
const LISTS = {
  "overview": ["/", ".stat-value"],
  "topics": ["/topics", "tbody tr"],
  "groups": ["/groups", "tbody tr"],
  "brokers": ["/brokers", ".broker"],
  "replicas of a broker": ["/brokers/1", "[aria-label=replicas] tbody tr"],
  "partitions of a topic": ["/topics/topic-0/partitions", "tbody tr"],
  "records": ["/topics/topic-0", "tbody tr"],
  "offsets of a group": ["/groups?id=group-0", "[aria-label=partitions] tbody tr"],
  "clients": ["/clients", "tbody tr"],
} as const;

/** Each group lags in all partitions of its own topic. */
async function populate({ cluster }: MeasuredNode, count: number): Promise<void> {
  const producer = cluster.producer();
  for (let first = 0; first < count; first += 100) {
    const ids = Array.from({ length: Math.min(100, count - first) }, (_, i) => first + i);
    const topics = ids.map((id) => ({ name: `topic-${id}`, partitions: PARTITIONS_PER_TOPIC }));
    await ensureTopics(cluster.admin, topics);
    const offsetsOf = (id: number) =>
      Array.from({ length: PARTITIONS_PER_TOPIC }, (_, partition) => ({
        topic: `topic-${id}`,
        partition,
        offset: 0,
      }));
    await sendEach(
      producer,
      ids.flatMap(offsetsOf).map(({ topic, partition }) => ({ topic, partition, value: "{}" })),
    );
    await Promise.all(
      ids.map((id) => cluster.admin.alterGroupOffsets(`group-${id}`, offsetsOf(id))),
    );
  }
}

async function loadMs(page: Page, [path, selector]: readonly [string, string]): Promise<number> {
  await page.goto(path, { waitUntil: "commit" });
  const appeared = await page.waitForFunction(
    (one) => document.querySelector(one) && performance.now(),
    selector,
  );
  return Number(await appeared.jsonValue());
}

export async function measureLists({ scale, report }: MeasurementRun): Promise<void> {
  await using measured = await startMeasuredNode();
  const count = Math.ceil(1000 * scale);
  await populate(measured, count);
  await using browser = await launchBrowser();
  const { page } = await openTab(browser, measured.url);
  await visit(page, "/transactions");
  const client = new ConsoleClient(measured.url);
  console.log(`${count * PARTITIONS_PER_TOPIC} partitions, ${count} groups`);
  for (const [name, list] of Object.entries(LISTS)) {
    const times: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      await page.goto("about:blank");
      // Any change drops the cached metadata, sizes and lags.
      await client.call("tasks.dismiss", { id: "" });
      times.push(Math.round(await loadMs(page, list)));
    }
    report(
      `${name}: median ${median(times)} ms of ${times.join(", ")}`,
      median(times) <= TARGET_MS,
    );
  }
}
