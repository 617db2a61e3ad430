// Reads a topic's committed records from offset 0 with other clients. Java and librdkafka verify
// the checksums of the batches; the share group compares every value.

import { join } from "node:path";
import { connect, type NewTopic, topic as topicOf, unwrap } from "@odradek/client";
import { ShareConsumer } from "@odradek/client/queue/share_consumer";
import { javaLogging, kafkaClasses, quickJava } from "../../../harness/java/kafka.ts";
import { runCommand } from "../../../harness/run_command.ts";
import { eventually, pause } from "../../../harness/wait.ts";
import { historyValue, historyValueOfKey } from "../../workloads/batches/values.ts";
import type { ReadRecord } from "../../workloads/read_back.ts";

/** The signal is its timeout. */
type Reader = (addresses: string, topic: NewTopic, signal: AbortSignal) => Promise<ReadRecord[]>;

const GROUP = "workers";

const readWithJava: Reader = async (addresses, { name }, signal) => {
  const classes = await kafkaClasses();
  const program = join(import.meta.dirname, "CommittedReader.java");
  const args = [...quickJava(classes), ...javaLogging("warn"), "-cp", classes, program];
  return parse(await runCommand("java", [...args, addresses, name], { signal }));
};

const readWithKcat: Reader = async (addresses, { name }, signal) => {
  const config = ["isolation.level=read_committed", "check.crcs=true", "auto.offset.reset=error"];
  const args = ["-C", "-e", "-q", "-b", addresses, "-t", name, "-o", "0", "-f", "%p %o %k %S\n"];
  args.push(...config.flatMap((line) => ["-X", line]));
  return parse(await runCommand("kcat", args, { signal }));
};

const readWithShareGroup: Reader = async (addresses, { name, partitions = 1 }, signal) => {
  await using cluster = connect(addresses);
  const { admin } = cluster;
  const set = { "share.isolation.level": "read_committed" };
  (await admin.alterConfigs([{ type: "group", name: GROUP, set }])).forEach(unwrap);
  const starts = Array.from({ length: partitions }, (_, partition) => {
    return { topic: name, partition, offset: 0 };
  });
  await eventually(async () => (await admin.alterShareGroupOffsets(GROUP, starts)).forEach(unwrap));
  // A share group may deliver a record more than once, and in any order.
  const lines = new Map<string, ReadRecord>();
  const stop = new AbortController();
  const closeAtEnd = async (): Promise<void> => {
    const hasLag = async () =>
      (await admin.listShareGroupOffsets(GROUP)).some(({ lag }) => lag !== 0);
    while (!signal.aborted && (await hasLag())) await pause(250);
    stop.abort();
  };
  const working = new ShareConsumer(cluster, GROUP).run(
    topicOf(name),
    (record) => {
      const [{ partition, offset }, value] = [record, historyValue(record)];
      lines.set(`${partition} ${offset} ${value}`, { partition, offset, value });
    },
    { concurrency: 100, signal: stop.signal },
  );
  await Promise.all([working, closeAtEnd()]);
  return [...lines.values()].sort((a, b) => a.partition - b.partition || a.offset - b.offset);
};

export const READERS: Readonly<Record<string, Reader>> = {
  Java: readWithJava,
  librdkafka: readWithKcat,
  "a share group": readWithShareGroup,
};

/** Each line is `PARTITION OFFSET KEY SIZE`. */
function parse(output: string): ReadRecord[] {
  return output
    .trim()
    .split("\n")
    .map((line) => {
      const [, partition, offset, key = "", size] = /^(\d+) (\d+) (\S+) (\d+)$/.exec(line) ?? [];
      if (size === undefined) throw new Error(`A reader printed "${line}" instead of a record`);
      const value = historyValueOfKey(key, Number(size));
      return { partition: Number(partition), offset: Number(offset), value };
    });
}
