// The rows of the benchmark: the workloads of `odradek perf workload`, and three other clients.

import { type Workload, WORKLOADS } from "@odradek/cli/perf/workload/catalog";
import { evictTopic } from "@odradek/cli/perf/workload/page_cache";
import { startDriver } from "./driver.ts";
import { consumerPerf, producerPerf } from "./perf_tools.ts";
import {
  type Context,
  createTopics,
  type RunWindow,
  type Scenario,
  withNewTopics,
} from "./scenario.ts";

const BACKLOG_BYTES = 2e9;
/** From this rate on, the topics are deleted after each window. */
const BULK_BYTES_PER_SECOND = 30e6;
const EXPORTED = { topics: 50, partitions: 20 } as const;

/** Loads without a rate limit are last, since they leave a node with more reactors and memory. */
export const SCENARIOS: ReadonlyMap<string, Scenario> = new Map([
  ...WORKLOADS.filter(({ rate }) => Number.isFinite(rate)).map(entryOf),
  ["lag-exporter", lagExporter],
  ["producer-perf", producerPerf],
  ["consumer-perf", consumerPerf],
  ...WORKLOADS.filter(({ rate }) => !Number.isFinite(rate)).map(entryOf),
]);

function entryOf(workload: Workload): [string, Scenario] {
  const scenario: Scenario = async (context) => {
    const { scale, copies = 1 } = context;
    const rate = workload.rate * scale * copies;
    const [topics, producers] = [workload.topics * copies, workload.producers * copies];
    const start: Scenario = (own) => startWorkload(own, { ...workload, rate, topics, producers });
    const isBulk =
      context.copies !== undefined || rate * workload.recordBytes >= BULK_BYTES_PER_SECOND;
    return isBulk ? withNewTopics(context, start) : await start(context);
  };
  return [workload.name, scenario];
}

async function startWorkload(context: Context, workload: Workload): Promise<RunWindow> {
  const { partitions, recordBytes, hasBacklog } = workload;
  const config = { topics: await createTopics(context, workload), partitions, workload };
  if (!hasBacklog) return await startDriver(context, config);
  const [topic = ""] = await createTopics(context, { topics: 1, partitions });
  const records = Math.ceil((context.scale * BACKLOG_BYTES) / recordBytes);
  const runWindow = await startDriver(context, { ...config, backlog: { topic, records } });
  const { folder } = context.target;
  return async () => {
    await evictTopic(topic, folder === undefined ? [] : [folder]);
    return await runWindow();
  };
}

async function lagExporter(context: Context): Promise<RunWindow> {
  const layout = { ...EXPORTED, topics: Math.ceil(EXPORTED.topics * context.scale) };
  return await startDriver(context, { ...layout, topics: await createTopics(context, layout) });
}
