// Kafka's kafka-producer-perf-test and kafka-consumer-perf-test, with the clients' defaults.
// A window is one run of a tool.

import { randomUUID } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { removeFolder, temporaryFolder } from "../../../harness/folders.ts";
import { kafkaTool } from "../../../harness/java/kafka.ts";
import { runCommand } from "../../../harness/run_command.ts";
import type { Window } from "./metrics.ts";
import {
  type Context,
  createTopics,
  PREFIX,
  type RunWindow,
  type Target,
  withNewTopics,
} from "./scenario.ts";
import { trackUsage, type Usage } from "./usage.ts";

const RECORDS = 700_000;
const RECORD_BYTES = 1000;
const LAYOUT = { topics: 1, partitions: 12 } as const;
/** The harness's default omits the optimizing compiler, without which TLS is slow. */
const TOOL_JVM = "-Xmx512M -XX:+UseG1GC -Duser.language=en -Duser.country=US";

export async function producerPerf(context: Context): Promise<RunWindow> {
  return withNewTopics(context, async (own) => {
    const [topic = ""] = await createTopics(own, LAYOUT);
    return () => produce(own, topic);
  });
}

export async function consumerPerf(context: Context): Promise<RunWindow> {
  const [topic = ""] = await createTopics(context, LAYOUT);
  await produce(context, topic);
  return () => consume(context, topic);
}

async function produce(context: Context, topic: string): Promise<Window> {
  const args = ["--topic", topic, "--record-size", `${RECORD_BYTES}`, "--throughput", "-1"];
  const { output, usage } = await runTool(context, "kafka-producer-perf-test", args);
  const summary = /^(\d+) records sent, ([\d.]+) records\/sec.* (\d+) ms 99th/m.exec(output);
  const [, written = 0, rate = 0, p99 = 0] = summary?.map(Number) ?? [];
  checkCount(context, written, output);
  // The tool prints only percentiles, so the pooled p99 is that of the slowest round.
  const latencies = [[p99, written]] as const;
  return { ...usage, written, seconds: written / rate, recordBytes: RECORD_BYTES, latencies };
}

async function consume(context: Context, topic: string): Promise<Window> {
  const args = ["--topic", topic, "--group", `${PREFIX}${randomUUID()}`, "--timeout", "60000"];
  const { output, usage } = await runTool(context, "kafka-consumer-perf-test", args);
  const [header = [], values = []] = output.split("\n").map((line) => line.split(", "));
  const column = (name: string): number => Number(values[header.indexOf(name)]);
  const [delivered, seconds] = [column("data.consumed.in.nMsg"), column("fetch.time.ms") / 1000];
  checkCount(context, delivered, output);
  return { ...usage, delivered, seconds, recordBytes: RECORD_BYTES, latencies: [] };
}

function recordsOf({ scale }: Context): number {
  return Math.ceil(RECORDS * scale);
}

/** Both tools exit with status 0 even if records are missing. */
function checkCount(context: Context, count: number, output: string): void {
  if (count === recordsOf(context)) return;
  throw new Error(`Expected ${recordsOf(context)} records, but the tool printed:\n${output}`);
}

async function runTool(
  context: Context,
  name: string,
  args: readonly string[],
): Promise<{ readonly output: string; readonly usage: Usage }> {
  const { target, cleanup, signal } = context;
  const file = join(cleanup.adopt(await temporaryFolder("perf"), removeFolder), "properties");
  await writeFile(file, propertiesOf(target).join("\n"));
  const command = kafkaTool(name, [
    ...["--bootstrap-server", target.servers.join(), "--command-config", file],
    ...["--num-records", `${recordsOf(context)}`, ...args],
  ]);
  const usage = trackUsage(target.pids);
  const output = await runCommand(...command, { env: { KAFKA_TOOL_OPTS: TOOL_JVM }, signal });
  return { output, usage: usage() };
}

function propertiesOf({ security }: Target): string[] {
  if (security === undefined) return [];
  return [
    "security.protocol=SASL_SSL",
    "ssl.truststore.type=PEM",
    `ssl.truststore.location=${security.caFile}`,
    // The test certificate names only loopback.
    "ssl.endpoint.identification.algorithm=",
    "sasl.mechanism=PLAIN",
    "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required " +
      `username="${security.user}" password="${security.password}";`,
  ];
}
