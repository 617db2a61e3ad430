// The memory of the browser and the node during a live tail of a busy topic.

import { strictEqual } from "node:assert";
import { setTimeout as delay } from "node:timers/promises";
import { topic } from "@odradek/client";
import { anonymousBytes } from "../../harness/costs.ts";
import { launchBrowser, openTab, visit } from "../../console/browser.ts";
import { median } from "../../harness/statistics.ts";
import { until } from "../../harness/wait.ts";
import { type MeasurementRun, MIB, startMeasuredNode } from "./single_node.ts";

const RECORDS_PER_SECOND = 10_000;
const SECONDS = 120;
const SAMPLES = 24;
/** The allowed growth from the second quarter of the run to the last. */
const GROWTH_MAX = 1.1;

export async function measureTail({ scale, report }: MeasurementRun): Promise<void> {
  await using measured = await startMeasuredNode();
  const { cluster, node, url } = measured;
  await cluster.admin.createTopics([{ name: "busy", partitions: 6 }]);
  await using browser = await launchBrowser();
  const { page } = await openTab(browser, url);
  await visit(page, "/topics/busy?live=1");
  const devTools = await page.context().newCDPSession(page);
  const producer = cluster.producer();
  const value = JSON.stringify({ event: "click", padding: "x".repeat(70) });
  const records = Array.from({ length: RECORDS_PER_SECOND / 10 }, (_, i) => ({
    key: `${i}`,
    value,
  }));
  const samples = {
    "browser heap": [] as number[],
    "DOM nodes": [] as number[],
    "node": [] as number[],
  };
  const ticksPerSample = Math.ceil((10 * SECONDS * scale) / SAMPLES);
  for (let sample = 0; sample < SAMPLES; sample++) {
    for (let tick = 0; tick < ticksPerSample; tick++) {
      await Promise.all([producer.sendAll(topic("busy"), records), delay(100)]);
    }
    await devTools.send("HeapProfiler.collectGarbage");
    samples["browser heap"].push((await devTools.send("Runtime.getHeapUsage")).usedSize / MIB);
    samples["DOM nodes"].push((await devTools.send("Memory.getDOMCounters")).nodes);
    samples.node.push(anonymousBytes(node.pid) / MIB);
  }
  for (const [name, all] of Object.entries(samples)) {
    const [early, late] = [
      median(all.slice(SAMPLES / 4, SAMPLES / 2)),
      median(all.slice(-SAMPLES / 4)),
    ];
    const unit = name === "DOM nodes" ? "" : " MiB";
    report(
      `tail, ${name}: ${early.toFixed(1)}${unit}, then ${late.toFixed(1)}${unit}`,
      late <= early * GROWTH_MAX,
    );
  }
  const produced = SAMPLES * ticksPerSample * records.length;
  const counted = async (): Promise<number> => {
    const counts = (await page.locator(".toolbar.subdued").innerText()).match(/\d[\d,]*/g) ?? [];
    return counts.reduce((sum, text) => sum + Number(text.replaceAll(",", "")), 0);
  };
  await until("the tail has every record", async () => (await counted()) >= produced);
  strictEqual(await counted(), produced, "records received or skipped");
}
