// Measures the startup time and idle cost of the built package, the clone and Kafka, in turn.

import { join } from "node:path";
import { parseArgs } from "node:util";
import { build } from "../../scripts/packaging/build.ts";
import { formatCluster, startCluster } from "../harness/cluster.ts";
import { wholeNumber } from "../harness/command_line.ts";
import { anonymousBytes, cpuMs } from "../harness/costs.ts";
import { root } from "../harness/folders.ts";
import { IS_KAFKA_SELECTED, kafkaVersion } from "../harness/java/kafka.ts";
import type { ClusterOptions } from "../harness/layout.ts";
import { LOOPBACK } from "../harness/ports.ts";
import { kafkaWith, ODRADEK } from "../harness/software.ts";
import { median } from "../harness/statistics.ts";
import { type Cells, forPrecision, reportRows } from "../harness/verdicts.ts";
import { pause, until } from "../harness/wait.ts";
import { RawConnection } from "./bench/raw_connection.ts";
import { ANSWERS, metadataFrame } from "./bench/requests.ts";
import type { Figures } from "./bench/results.ts";
import { BUILT_CLI, KAFKA_JVM } from "./bench/subjects.ts";
import { markdownTable, numberText, rangeText } from "./bench/table.ts";

const MIB = 2 ** 20;
const SETTLE_MS = forPrecision(2000);
/** The listeners of a node without a configuration, on free ports. */
const LISTENERS = ["metrics", "console"].map((name) => `odradek.${name}.listener=${LOOPBACK}:0`);
const KAFKA_NODE: ClusterOptions = {
  nodes: 1,
  software: kafkaWith({ jvm: KAFKA_JVM.split(" ") }),
  // Restores Kafka's default, which the harness lowers.
  config: ["log.cleaner.dedupe.buffer.size"],
};

function nodeFrom(cli: string, config: readonly string[] = []): ClusterOptions {
  const command = [process.execPath, join(cli, "launcher/odradek.mjs"), "start"];
  const software = { ...ODRADEK, server: async () => command };
  return { nodes: 1, software, config: ["odradek.reactors=1", ...LISTENERS, ...config] };
}

/** Kafka's directory is formatted before the time begins. Odradek formats its own as it starts. */
async function measureStart(options: ClusterOptions): Promise<Figures> {
  await using node = await formatCluster(options);
  const startMs = performance.now();
  await node.start(1);
  await until("Metadata lists the broker", async () => (await brokerCount(node.portOf(1))) > 0);
  const [seconds, cpuSeconds] = [(performance.now() - startMs) / 1000, cpuMs(node.pidOf(1)) / 1000];
  await pause(SETTLE_MS);
  return {
    "time to the first response, s": seconds,
    "CPU time until then, s": cpuSeconds,
    [`memory ${SETTLE_MS / 1000} s later, MiB`]: anonymousBytes(node.pidOf(1)) / MIB,
  };
}

async function brokerCount(port: number): Promise<number> {
  const response = Promise.withResolvers<number>();
  const address = { host: LOOPBACK, port };
  const connection = await RawConnection.open(address, {
    answered: (head) => response.resolve(head.getInt32(ANSWERS.metadata.brokersAt)),
    caughtUp: () => undefined,
    broken: response.reject,
  });
  connection.send(metadataFrame());
  return await response.promise.finally(() => connection.close());
}

async function measureIdle(options: ClusterOptions, seconds: number): Promise<Figures> {
  await using node = await startCluster(options);
  await pause(seconds * 1000);
  const [bytes, beforeMs] = [anonymousBytes(node.pidOf(1)), cpuMs(node.pidOf(1))];
  await pause(seconds * 1000);
  return {
    [`memory after ${seconds} s without load, MiB`]: bytes / MIB,
    [`CPU use in the next ${seconds} s, % of a core`]:
      (cpuMs(node.pidOf(1)) - beforeMs) / (seconds * 10),
  };
}

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "7" },
    "idle-s": { type: "string", default: "60" },
    set: { type: "string", multiple: true },
    "no-build": { type: "boolean" },
  },
});
const rounds = wholeNumber("--rounds", values.rounds, 1);
const idleSeconds = wholeNumber("--idle-s", values["idle-s"], 1);
if (!values["no-build"]) await build({ isChecked: true });
const subjects = new Map([
  ["installed package", nodeFrom(BUILT_CLI)],
  ["clone", nodeFrom(join(root, "packages/cli"))],
]);
if (values.set) subjects.set("package with --set", nodeFrom(BUILT_CLI, values.set));
if (IS_KAFKA_SELECTED) subjects.set("Kafka", KAFKA_NODE);
else console.error("Measuring Odradek alone: set KAFKA_VERSION or KAFKA_HOME to compare");

const samples: { subject: string; metric: string; value: number }[] = [];
function add(subject: string, results: Figures): void {
  for (const [metric, value] of Object.entries(results)) samples.push({ subject, metric, value });
}
// Round 0 fills the page cache and the code cache.
for (let round = 0; round <= rounds; round++) {
  for (const [name, options] of subjects) {
    const results = await measureStart(options);
    console.error(`round ${round}, ${name}: ${Object.values(results).map(numberText).join(", ")}`);
    if (round > 0) add(name, results);
  }
}
console.error(`leaving the nodes idle for ${2 * idleSeconds} s`);
await Promise.all(
  [...subjects].map(async ([name, options]) => add(name, await measureIdle(options, idleSeconds))),
);

const rows = [...Map.groupBy(samples, ({ metric }) => metric)].map(([measurement, all]): Cells => {
  const cells = [...subjects.keys()].map((name) => {
    const own = all.filter(({ subject }) => subject === name).map(({ value }) => value);
    return [name, `${numberText(median(own))}${own.length > 1 ? ` (${rangeText(own)})` : ""}`];
  });
  return { measurement, ...Object.fromEntries(cells) };
});
const notes = [
  `A value with a range is the median of ${rounds} starts, after one that fills the caches.`,
  "The time ends with a Metadata response that lists the broker.",
  "It includes formatting the log directory for Odradek, but not for Kafka.",
];
console.log(`${markdownTable(rows)}\n\n${notes.join("\n")}`);
const kafka = IS_KAFKA_SELECTED ? await kafkaVersion() : undefined;
reportRows({ table: "startup", rows, kafka, notes });
