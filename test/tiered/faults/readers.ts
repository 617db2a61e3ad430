// Reads the committed records from offset 0 with each client. Java and librdkafka verify the
// checksums of the batches; @odradek/client compares every value.

import { join } from "node:path";
import { type ConsumerRecord, connect, topic, unwrap } from "@odradek/client";
import { javaLogging, kafkaClasses, quickJava } from "../../harness/java/kafka.ts";
import { runCommand } from "../../harness/run_command.ts";
import { eventually, pause } from "../../harness/wait.ts";
import { PARTITIONS, TOPIC, valueFor } from "./writer.ts";

/** Returns `PARTITION OFFSET KEY SIZE` of each record. The signal is its timeout. */
type Reader = (addresses: string, signal: AbortSignal) => Promise<string[]>;

const GROUP = "workers";

export const READERS: Readonly<Record<string, Reader>> = {
  Java: readWithJava,
  librdkafka: readWithKcat,
  "@odradek/client": readWithClient,
  "a share group": readWithShareGroup,
};

async function readWithJava(addresses: string, signal: AbortSignal): Promise<string[]> {
  const classes = await kafkaClasses();
  const program = join(import.meta.dirname, "CommittedReader.java");
  const args = [...quickJava(classes), ...javaLogging("warn"), "-cp", classes, program];
  return (await runCommand("java", [...args, addresses, TOPIC], { signal })).trim().split("\n");
}

async function readWithKcat(addresses: string, signal: AbortSignal): Promise<string[]> {
  const config = ["isolation.level=read_committed", "check.crcs=true", "auto.offset.reset=error"];
  const args = ["-C", "-e", "-q", "-b", addresses, "-t", TOPIC, "-o", "0", "-f", "%p %o %k %S\n"];
  args.push(...config.flatMap((line) => ["-X", line]));
  return (await runCommand("kcat", args, { signal })).trim().split("\n");
}

export async function readWithClient(addresses: string, signal: AbortSignal): Promise<string[]> {
  await using cluster = connect(addresses, { onWarning: () => undefined });
  const lines: string[] = [];
  const options = { isolationLevel: "read_committed", reset: "fail", until: "end" } as const;
  for await (const batch of cluster.read(topic(TOPIC), { ...options, from: 0, signal })) {
    for (const record of batch) lines.push(lineOf(record));
  }
  return lines;
}

async function readWithShareGroup(addresses: string, signal: AbortSignal): Promise<string[]> {
  await using cluster = connect(addresses);
  const { admin } = cluster;
  const set = { "share.isolation.level": "read_committed" };
  (await admin.alterConfigs([{ type: "group", name: GROUP, set }])).forEach(unwrap);
  const starts = Array.from({ length: PARTITIONS }, (_, partition) => ({
    topic: TOPIC,
    partition,
    offset: 0,
  }));
  await eventually(async () => (await admin.alterShareGroupOffsets(GROUP, starts)).forEach(unwrap));
  // A share group may deliver a record more than once.
  const lines = new Set<string>();
  const queue = cluster.queue(GROUP);
  const closeAtEnd = async (): Promise<void> => {
    const hasLag = async () =>
      (await admin.listShareGroupOffsets(GROUP)).some(({ lag }) => lag !== 0);
    while (!signal.aborted && (await hasLag())) await pause(250);
    await queue.close();
  };
  await Promise.all([
    queue.run(topic(TOPIC), (record) => void lines.add(lineOf(record)), { concurrency: 100 }),
    closeAtEnd(),
  ]);
  return [...lines];
}

function lineOf({ partition, offset, key, value }: ConsumerRecord<string>): string {
  const isIntact = value !== null && valueFor(Number(key)).equals(value);
  return `${partition} ${offset} ${key} ${isIntact ? value.length : "corrupt"}`;
}
