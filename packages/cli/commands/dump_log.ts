// odradek dump-log: shows what is in the files of a log (kafka-dump-log). Needs no node.

import { InvalidArgumentError, Option } from "commander";
import type { CliCommand } from "../command.ts";
import { contentText } from "../console/content_text.ts";
import { contentDecoder, type RecordDecoder } from "../dump/decoders/record_decoder.ts";
import type { DumpOptions } from "../dump/context.ts";
import { dumpFile } from "../dump/dump.ts";
import { Findings } from "../dump/findings.ts";
import { JsonOutput } from "../dump/json_output.ts";
import { TextOutput } from "../dump/output.ts";
import { coordinatorLogDecoder } from "../dump/decoders/coordinator_decoder.ts";
import { groupLog, shareLog, transactionLog } from "../dump/decoders/coordinator_logs.ts";
import { decodeMetadata } from "../dump/decoders/metadata_decoder.ts";
import { Failure } from "../failure.ts";
import { integer } from "../flags/values.ts";
import type { Terminal } from "../terminal.ts";

interface DumpFlags {
  readonly files: string;
  readonly format: "3" | "4";
  readonly deepIteration?: boolean;
  readonly printDataLog?: boolean;
  readonly skipRecordMetadata?: boolean;
  readonly verifyIndexOnly?: boolean;
  readonly indexSanityCheck?: boolean;
  readonly clusterMetadataDecoder?: boolean;
  readonly offsetsDecoder?: boolean;
  readonly transactionLogDecoder?: boolean;
  readonly shareGroupStateDecoder?: boolean;
  readonly remoteLogMetadataDecoder?: boolean;
  readonly keyDecoder?: string | true;
  readonly valueDecoder?: string | true;
  readonly keyDecoderClass?: string | true;
  readonly valueDecoderClass?: string | true;
  readonly maxBytes?: number;
  readonly json?: boolean;
}

export const dumpLog: CliCommand = {
  name: "dump-log",
  hasProgress: true,
  examples: [
    "odradek dump-log --print-data-log --files data/orders-0/00000000000000000000.log",
  ],
  describe(program, terminal) {
    program
      .requiredOption(
        "--files <file,…>",
        ".log, .checkpoint, .index, .timeindex, .txnindex, .snapshot",
      )
      .option("--print-data-log", "show keys and values")
      .option("--deep-iteration", "show records, not just batches")
      .option("--skip-record-metadata", "show only keys and values of records")
      .option("--cluster-metadata-decoder", "decode __cluster_metadata records")
      .option("--offsets-decoder", "decode __consumer_offsets records")
      .option("--transaction-log-decoder", "decode __transaction_state records")
      .option("--share-group-state-decoder", "decode __share_group_state records")
      .option("--key-decoder [name]", "key format: string, json, hex, integer, long")
      .option("--value-decoder [name]", "value format; same choices as for keys")
      .option("--verify-index-only", "verify indexes against the log without printing them")
      .option("--index-sanity-check", "run only the index sanity check that brokers run at startup")
      .option("--max-bytes <n>", "read only this many bytes of each log", integer)
      .option("--max-message-size <n>", "accepted, but has no effect", integer)
      .option("--json", "output as JSON");
    program.addOption(
      new Option("--format <version>", "output format of Kafka 3 or of Kafka 4").default("3")
        .argParser(formatOf),
    );
    for (const old of ["--key-decoder-class [name]", "--value-decoder-class [name]"]) {
      program.addOption(new Option(old).hideHelp());
    }
    program.addOption(new Option("--remote-log-metadata-decoder").hideHelp());
    program.action((flags: DumpFlags) => run(flags, terminal));
  },
};

/** `seed` is what 3 was called first. */
function formatOf(text: string): DumpFlags["format"] {
  const version = text === "seed" ? "3" : text;
  if (version === "3" || version === "4") return version;
  throw new InvalidArgumentError("It must be 3 or 4.");
}

async function run(flags: DumpFlags, terminal: Terminal): Promise<void> {
  const options = dumpOptions(flags);
  const findings = new Findings();
  const Output = flags.json === true ? JsonOutput : TextOutput;
  const output = new Output(terminal, options);
  for (const path of flags.files.split(",")) {
    await dumpFile(path, { options, terminal, output, findings });
  }
  output.end(findings.lines());
  if (findings.areBad) throw new Failure("");
}

function dumpOptions(flags: DumpFlags): DumpOptions {
  const decoder = decoderOf(flags);
  return {
    format: flags.format,
    decoder,
    isDeep: flags.deepIteration === true || decoder !== undefined,
    skipRecordMetadata: flags.skipRecordMetadata === true,
    maxBytes: flags.maxBytes ?? Number.POSITIVE_INFINITY,
    verifyOnly: flags.verifyIndexOnly === true,
    sanityOnly: flags.indexSanityCheck === true,
  };
}

/** Undefined: keys and values are not shown. */
function decoderOf(flags: DumpFlags): RecordDecoder | undefined {
  const { format } = flags;
  if (flags.offsetsDecoder === true) return coordinatorLogDecoder(groupLog, format);
  if (flags.transactionLogDecoder === true) return coordinatorLogDecoder(transactionLog, format);
  if (flags.shareGroupStateDecoder === true) return coordinatorLogDecoder(shareLog, format);
  if (flags.clusterMetadataDecoder === true) return decodeMetadata;
  if (flags.remoteLogMetadataDecoder === true) {
    throw new Failure(
      "--remote-log-metadata-decoder is not supported: Odradek does not use that topic",
    );
  }
  const key = flags.keyDecoder ?? flags.keyDecoderClass;
  const value = flags.valueDecoder ?? flags.valueDecoderClass;
  if (flags.printDataLog !== true && (key ?? value) === undefined) return undefined;
  const named = (name: string | true | undefined) =>
    contentText(name === undefined || name === true ? "string" : name);
  return contentDecoder(named(key), named(value), flags.json);
}
