// Benchmarks tiered storage, judges each result against its target, and prints a Markdown table.

import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { unusable, wholeNumber } from "../../harness/command_line.ts";
import { Verdicts } from "../../harness/verdicts.ts";
import { PROMPT_TIERING } from "../brokers.ts";
import { MB, progress } from "../progress.ts";
import { judge, type Part, printResults, reportResults, type Sizes } from "./part.ts";
import { producerLatency } from "./producers.ts";
import { besideKafka, manyReaders, withDelay } from "./reads.ts";
import { idlePartition, wipedBroker } from "./replicas.ts";
import { uploadCost } from "./upload_cost.ts";

const PARTS: Readonly<Record<string, Part>> = {
  kafka: besideKafka,
  delay: withDelay,
  producers: producerLatency,
  rebuild: wipedBroker,
  memory: manyReaders,
  segments: uploadCost,
  idle: idlePartition,
};

const { values } = parseArgs({
  options: {
    only: { type: "string", default: Object.keys(PARTS).join() },
    mb: { type: "string", default: "1024" },
    "rebuild-mb": { type: "string", default: "10240" },
    "cache-mb": { type: "string", default: "128" },
    readers: { type: "string", default: "200" },
    segments: { type: "string", default: "100000" },
    rounds: { type: "string", default: "5" },
    "phase-ms": { type: "string", default: "4000" },
    "warm-up-s": { type: "string", default: "120" },
    set: { type: "string", multiple: true, default: [] },
  },
});
const flag = (name: Exclude<keyof typeof values, "set">, least = 1): number =>
  wholeNumber(`--${name}`, values[name], least);
const cacheBytes = flag("cache-mb") * MB;
const sizes: Sizes = {
  // Repeated reads of a smaller backlog would measure the cache.
  backlogBytes: flag("mb", 2 * flag("cache-mb")) * MB,
  rebuildBytes: flag("rebuild-mb") * MB,
  cacheBytes,
  readers: flag("readers"),
  segments: flag("segments", 100),
  rounds: flag("rounds"),
  phaseMs: flag("phase-ms"),
  warmUpMs: flag("warm-up-s", 0) * 1000,
  config: [...PROMPT_TIERING, `rsm.config.fetch.chunk.cache.size=${cacheBytes}`, ...values.set],
};
const selected = values.only.split(",").map((name) => {
  const part = PARTS[name];
  if (part !== undefined) return { name, part };
  throw unusable(`Unknown part "${name}": expected ${Object.keys(PARTS).join(", ")}`);
});
const verdicts = new Verdicts();

const rows: string[][] = [];
for (const { name, part } of selected) {
  progress(`part ${name}`);
  try {
    const results = await part(sizes);
    reportResults("tiered", results);
    rows.push(...results.map((result) => judge(verdicts, result)));
  } catch (error) {
    verdicts.add(`part ${name} completes`, false, reason(error));
  }
}
printResults(rows);
process.exit(verdicts.end());
