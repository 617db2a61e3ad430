// A large cluster on one machine: three real controllers, fake brokers and one real broker. Reports
// the CPU time and memory of each step, and fails if one causes an unintended election or fencing.

import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { wholeNumber } from "../../harness/command_line.ts";
import { kafkaWith, ODRADEK } from "../../harness/software.ts";
import { Verdicts } from "../../harness/verdicts.ts";
import { KAFKA_JVM } from "../bench/subjects.ts";
import { unintended } from "./incidents.ts";
import { type NodeCost, runScale, type ScaleOptions, type ScaleResult } from "./run.ts";
import { PARTITIONS_PER_TOPIC, ZONES } from "./steps.ts";

const MB = 1024 * 1024;
const NODES = ["active", "standby", "broker"] as const;

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      partitions: { type: "string", default: "200000" },
      brokers: { type: "string", default: "50" },
      acls: { type: "string" },
      groups: { type: "string" },
      folder: { type: "string" },
      config: { type: "string", multiple: true, default: [] },
      "with-kafka": { type: "boolean", default: false },
    },
  });
  const partitions = wholeNumber("--partitions", values.partitions, PARTITIONS_PER_TOPIC);
  const options: ScaleOptions = {
    topics: Math.ceil(partitions / PARTITIONS_PER_TOPIC),
    acls: wholeNumber("--acls", values.acls, 0) ?? Math.ceil(partitions / 2),
    groups: wholeNumber("--groups", values.groups, 0) ?? Math.ceil(partitions / 20),
    fakeBrokers: wholeNumber("--brokers", values.brokers, 2 * ZONES.length),
    config: values.config,
    folder: values.folder && resolve(values.folder),
  };
  console.log(
    `${options.topics * PARTITIONS_PER_TOPIC} partitions, ${options.acls} ACLs, ` +
      `${options.groups} groups, ${options.fakeBrokers} fake brokers`,
  );
  const ours = await runScale(ODRADEK, options);
  printCosts(ODRADEK.name, ours);
  const status = judge(ours);
  if (values["with-kafka"]) {
    const jvm = (process.env["KAFKA_HEAP_OPTS"] ?? KAFKA_JVM).split(" ");
    const kafka = await runScale(kafkaWith({ jvm }), options);
    printCosts("Kafka", kafka);
    printRatios(ours, kafka);
  }
  return status;
}

function judge({ steps, unexpectedExits }: ScaleResult): number {
  const verdicts = new Verdicts();
  const [missing, extra] = [[] as string[], [] as string[]];
  for (const { step, actual, expected } of steps) {
    for (const [problems, { elections, fenced }] of [
      [extra, unintended(actual, expected)],
      [missing, unintended(expected, actual)],
    ] as const) {
      if (elections > 0) problems.push(`${step}: ${elections} elections`);
      if (fenced.length > 0) problems.push(`${step}: fencings of brokers ${fenced.join(", ")}`);
    }
  }
  verdicts.none("no node exits", unexpectedExits);
  verdicts.none("the metadata log has the intended elections and fencings", missing);
  verdicts.target("no unintended election or fencing", extra.length === 0, extra.join("; ") || "0");
  return verdicts.end();
}

function printCosts(name: string, { steps }: ScaleResult): void {
  const cellOf = (cost: NodeCost | undefined): string =>
    cost === undefined ? "" : `${(cost.cpuMs / 1000).toFixed(2)}; ${Math.round(cost.bytes / MB)}`;
  printTable(
    [`${name}: CPU s; MB`, ...NODES, "slowest heartbeat, ms", "elections", "unintended fencings"],
    steps.map((one) => [
      one.step,
      ...NODES.map((node) => cellOf(one[node])),
      one.slowestHeartbeatMs === 0 ? "" : one.slowestHeartbeatMs.toFixed(0),
      `${one.actual.elections}`,
      `${unintended(one.actual, one.expected).fenced.length}`,
    ]),
  );
}

/** CPU time is counted in ticks of 10 ms, so a ratio to less than this is noise. */
const COMPARED_MS_MIN = 100;

function printRatios(ours: ScaleResult, kafka: ScaleResult): void {
  const cellOf = (own: NodeCost | undefined, other: NodeCost | undefined): string => {
    if (own === undefined || other === undefined) return "";
    const cpu = other.cpuMs < COMPARED_MS_MIN ? "-" : (own.cpuMs / other.cpuMs).toFixed(2);
    return `${cpu}; ${(own.bytes / other.bytes).toFixed(2)}`;
  };
  printTable(
    ["Odradek / Kafka: CPU; memory", ...NODES],
    kafka.steps.map((other) => {
      const own = ours.steps.find(({ step }) => step === other.step);
      return [other.step, ...NODES.map((node) => cellOf(own?.[node], other[node]))];
    }),
  );
}

function printTable(header: readonly string[], rows: readonly (readonly string[])[]): void {
  const all = [header, header.map(() => "---"), ...rows];
  const widths = header.map((_, i) => Math.max(...all.map((row) => row[i]?.length ?? 0)));
  const lines = all.map((row) => row.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join(" | "));
  console.log(`\n${lines.map((line) => `| ${line} |`).join("\n")}\n`);
}

process.exit(await main());
