// odradek perf consume: reads so many records as a member of a group, and tells how fast they came
// (kafka-consumer-perf-test).

import type { GroupConsumer, RecordBatch } from "@odradek/client";
import { Option } from "commander";
import {
  type ConsumerProperties,
  consumerProperties,
  groupConsumer,
  resetByFlag,
} from "../client_properties/consumer.ts";
import type { CliCommand } from "../command.ts";
import { untilIdle } from "../console/idle.ts";
import { groupAwaited } from "../console/awaited.ts";
import { commitOnClose, subscriptionOf } from "../console/group_records.ts";
import { readable } from "../console/readable.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags, connection, reach } from "../flags/connection.ts";
import { byteCount, milliseconds } from "../flags/units.ts";
import { NO_CLIENT_METRICS, rejectFlag } from "../flags/unsupported.ts";
import { integer } from "../flags/values.ts";
import { paintHead } from "../looks.ts";
import { ProgressLine } from "../progress.ts";
import { Silence } from "../silence.ts";
import type { Terminal } from "../terminal.ts";
import { DEFAULT_DATE_FORMAT, dateFormat } from "./date_format.ts";
import { Received } from "./received.ts";

interface PerfConsumeFlags {
  readonly topic?: string;
  readonly include?: string;
  readonly numRecords?: number;
  readonly messages?: number;
  readonly group?: string;
  readonly fetchSize?: number;
  readonly fromLatest?: boolean;
  readonly timeout: number;
  readonly showDetailedStats?: boolean;
  readonly reportingInterval: number;
  readonly dateFormat: string;
  readonly hideHeader?: boolean;
  readonly json?: boolean;
}

export const perfConsume: CliCommand = {
  name: "consume",
  describe(program, terminal) {
    program.summary("measure consumer throughput");
    addConnectionFlags(program, { oldConfig: "--consumer.config" });
    program
      .option("--topic <name>", "the topic to consume")
      .option("--include <pattern>", "consume all topics that match a regular expression")
      .option("--num-records <n>", "number of records", integer)
      .option("--group <name>", "the group to join (default: perf-consumer-N)")
      .option("--fetch-size <bytes>", "maximum fetch per partition (default: 1 MiB)", byteCount)
      .option("--from-latest", "start at the latest offset")
      .option("--timeout <ms>", "exit if no record arrives for this long", milliseconds, 10_000)
      .option("--show-detailed-stats", "print a line for each interval instead of one at the end")
      .option("--reporting-interval <ms>", "reporting interval", milliseconds, 5000)
      .option("--date-format <pattern>", "date format of the output", DEFAULT_DATE_FORMAT)
      .option("--hide-header", "omit the column headers")
      .option("--json", "print only the totals, as JSON");
    program.addOption(new Option("--messages <n>").argParser(integer).hideHelp());
    program.addOption(new Option("--socket-buffer-size <bytes>").hideHelp());
    rejectFlag(program, "--print-metrics", NO_CLIENT_METRICS);
    program.action((flags: PerfConsumeFlags) => run(flags, terminal));
  },
};

async function run(flags: PerfConsumeFlags, terminal: Terminal): Promise<void> {
  const wanted = flags.numRecords ?? flags.messages;
  if (wanted === undefined) throw new Failure("--num-records is required");
  if ((flags.topic === undefined) === (flags.include === undefined)) {
    throw new Failure("Specify exactly one of --topic and --include");
  }
  const timeText = dateFormat(flags.dateFormat);
  const defaults = { terminal, clientId: "perf-consumer-client", isConsumer: true };
  const { cluster, properties: given } = await connection({ ...flags }, defaults);
  await using _ = cluster;
  const properties = propertiesOf(flags, given);
  await reach(cluster, terminal);
  const isJson = flags.json === true;
  const received = new Received((line) => terminal.print(line), {
    intervalMs: flags.showDetailedStats === true && !isJson ? flags.reportingInterval : undefined,
    timeText,
  });
  if (flags.hideHeader !== true && !isJson) {
    terminal.print(terminal.paint("title", received.header));
  }
  const groupId = properties["group.id"] ?? `perf-consumer-${Math.floor(Math.random() * 100_000)}`;
  await using consumer = groupConsumer(cluster, properties, {
    groupId,
    reset: properties["auto.offset.reset"] ?? "earliest",
    onRebalance: ({ type }) => (type === "assigned" ? received.joined() : received.left()),
  });
  const idle = untilIdle(flags.timeout);
  const signal = AbortSignal.any([terminal.interruption(), idle.signal]);
  const topics = subscriptionOf(flags);
  let count = 0;
  using progress = new ProgressLine(terminal, { unit: "records", total: wanted });
  try {
    // One that is not there is waited for, and said to be missing.
    await readable(cluster, flags, signal);
    const isIdle = (): boolean => consumer.assigned.length === 0;
    using _ = new Silence(terminal, () => isIdle() ? groupAwaited(groupId) : undefined);
    for await (const batch of consumer.batches(topics, { signal, maxRecords: Infinity })) {
      idle.postpone();
      count += receive(batch, wanted - count, { consumer, received });
      progress.reach(count);
      if (count >= wanted) break;
    }
  } finally {
    idle.end();
  }
  if (idle.signal.aborted) {
    const what = `No records received for ${flags.timeout} ms: stopped after ${count} of ${wanted}`;
    const line = `WARNING: ${what} records. See --timeout.`;
    if (isJson) terminal.remark(line, "warning");
    else terminal.print(paintHead(terminal.paint, "warning", line));
  }
  if (isJson) terminal.print(JSON.stringify(received.totals));
  else received.end();
}

function propertiesOf(
  flags: PerfConsumeFlags,
  given: ReadonlyMap<string, string>,
): ConsumerProperties {
  const properties = consumerProperties(given, flags);
  return {
    ...properties,
    ...(flags.fetchSize !== undefined && { "max.partition.fetch.bytes": flags.fetchSize }),
    ...(flags.fromLatest === true && {
      "auto.offset.reset": resetByFlag("--from-latest", "latest", properties),
    }),
  };
}

/** Counts up to `max` records of the batch, and returns their number. */
function receive(
  batch: RecordBatch<Uint8Array, Uint8Array>,
  max: number,
  { consumer, received }: { readonly consumer: GroupConsumer; readonly received: Received },
): number {
  let count = 0;
  for (const { key, value, offset } of batch) {
    received.record((key?.length ?? 0) + (value?.length ?? 0));
    if (++count < max) continue;
    commitOnClose(consumer, batch, offset + 1);
    break;
  }
  return count;
}
