// odradek consume: writes the records of topics to standard output (kafka-console-consumer).

import type { CliCommand } from "../command.ts";
import { awaited } from "../console/awaited.ts";
import { checkConsumeFlags, type ConsumeFlags, propertiesOf } from "../console/consume_flags.ts";
import { addFormatFlags, formatterOf, printRecord } from "../console/formatters.ts";
import { untilIdle } from "../console/idle.ts";
import { readable } from "../console/readable.ts";
import { recordSource } from "../console/record_source.ts";
import { filterOf } from "../console/selection.ts";
import { addConnectionFlags, connection, reach } from "../flags/connection.ts";
import { milliseconds } from "../flags/units.ts";
import { integer } from "../flags/values.ts";
import { addNameArgument } from "../grammar/names.ts";
import { ProgressLine } from "../progress.ts";
import { addRegistryFlags, hasRegistry } from "../schemas/registry_flags.ts";
import { Silence } from "../silence.ts";
import type { Terminal } from "../terminal.ts";

export const consume: CliCommand = {
  name: "consume",
  hasProgress: true,
  examples: [
    "odradek consume orders --from-beginning",
    "odradek consume orders --group billing",
    "odradek consume orders --tail 10",
    "odradek consume orders --tail 10 --schema-registry http://localhost:8081",
    "odradek consume orders --key 7 --since 2h --until now",
    "odradek consume orders --from-beginning --timeout-ms 1000 --json | jq .value",
  ],
  describe(program, terminal) {
    const oldProperty = "--consumer-property";
    addConnectionFlags(program, { oldConfig: "--consumer.config", oldProperty });
    program
      .option("--topic <name>", "the topic to consume")
      .option("--include <pattern>", "consume all topics that match a regular expression")
      .option("--partition <n>", "consume only this partition", integer)
      .option("--offset <offset>", "earliest, latest, or a number (default: latest)")
      .option("--from-beginning", "start at the earliest offset")
      .option("--tail <n>", "print the last records, and exit", integer)
      .option("--since <time>", "start at an age or a UTC time: 10m, 2h, 2026-01-31T12:00")
      .option("--until <time>", "print existing records from before this time, and exit")
      .option("--key <key>", "print only records with this key")
      .option("--group <name>", "the consumer group to join")
      .option("--max-messages <n>", "exit after this many records", integer)
      .option("--timeout-ms <ms>", "exit if no record arrives for this long", milliseconds)
      .option("--isolation-level <level>", "read_uncommitted (default) or read_committed")
      .option("--skip-message-on-error", "skip records that cannot be formatted");
    addFormatFlags(program);
    addRegistryFlags(program, "print records with a schema id as JSON, using this registry");
    addNameArgument(program, { usage: "<topic>", flag: "--topic", alternatives: ["--include"] });
    program.action((flags: ConsumeFlags) => run(flags, terminal));
  },
};

async function run(flags: ConsumeFlags, terminal: Terminal): Promise<void> {
  checkConsumeFlags(flags);
  const filter = filterOf(flags, Date.now());
  const formatter = await formatterOf(flags);
  const printing = { formatter, isLenient: flags.skipMessageOnError === true, terminal };
  const defaults = { terminal, clientId: "console-consumer", isConsumer: true };
  const { cluster, properties: given, profile } = await connection({ ...flags }, defaults);
  await using _ = cluster;
  const properties = propertiesOf(flags, given);
  const print = hasRegistry(flags)
    ? await (await import("../schemas/decoding.ts")).decodingPrinter(flags, printing, profile)
    : undefined;
  await reach(cluster, terminal, flags.timeoutMs);
  const interruption = terminal.interruption();
  const idle = untilIdle(flags.timeoutMs);
  const signal = AbortSignal.any([interruption, idle.signal]);
  const found = await readable(cluster, flags, signal);
  let count = 0;
  // Records that scroll by show well enough that they come.
  const isTold = flags.maxMessages !== undefined || !terminal.isOutputSeen;
  using progress = isTold
    ? new ProgressLine(terminal, { unit: "records", total: flags.maxMessages })
    : undefined;
  try {
    if (found instanceof Error) {
      if (idle.signal.aborted) throw found;
      return;
    }
    const onRead = (): void => {
      idle.postpone();
      silence.break();
    };
    const options = { flags, filter, readable: found, properties, signal, onRead };
    await using source = recordSource(cluster, options);
    using silence = new Silence(terminal, () => awaited(source, flags, count > 0));
    for await (const batch of source.records) {
      for (const record of batch) {
        if (print === undefined) printRecord(record, printing);
        else {
          onRead();
          await print(record);
        }
        count++;
        progress?.reach(count);
      }
      onRead();
    }
    if (idle.signal.aborted) terminal.remark(idle.message, "warning");
  } finally {
    idle.end();
    await terminal.flush();
    terminal.remark(`Processed a total of ${count} messages`);
  }
}
