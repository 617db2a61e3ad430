// odradek tiered verify: checks that the objects of tiered partitions exist and are intact.

import type { TopicPartition } from "@odradek/base";
import { placeName, sizeText } from "@odradek/operations/texts";
import { type RemoteLogVerification, verifyRemoteLog } from "@odradek/operations/tiered/verify";
import { Failure } from "../../failure.ts";
import { connection } from "../../flags/connection.ts";
import { warnOfUnknown } from "../../operations/unknown.ts";
import { ProgressLine } from "../../progress.ts";
import type { Terminal } from "../../terminal.ts";
import { NOTHING_TIERED, readSelected, type TieredFlags } from "./status.ts";

export interface TieredVerifyFlags extends TieredFlags {
  readonly records?: boolean;
}

/** During an outage, each partition would wait for a timeout. */
const ERRORS_IN_A_ROW_MAX = 3;

export async function verifyTiered(flags: TieredVerifyFlags, terminal: Terminal): Promise<void> {
  const { json = false, records: isDeep = false } = flags;
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  const { partitions: reports, unknown } = await readSelected(cluster, flags);
  warnOfUnknown(unknown, terminal);
  const total = reports.reduce((sum, { remoteBytes }) => sum + remoteBytes, 0);
  using line = new ProgressLine(terminal, { unit: "bytes", total });
  const options = { isDeep, progress: (bytes: number) => line.add(bytes) };
  const partitions: RemoteLogVerification[] = [];
  let errorsInARow = 0;
  for (const report of reports) {
    const isSkipped = errorsInARow >= ERRORS_IN_A_ROW_MAX;
    const result = isSkipped ? skipped(report) : await verifyRemoteLog(cluster, report, options);
    errorsInARow = result.error === null ? 0 : errorsInARow + 1;
    partitions.push(result);
    if (!json) printResult(result, terminal);
  }
  if (json) terminal.print(JSON.stringify({ partitions, unknown }));
  else if (partitions.length === 0) terminal.print(NOTHING_TIERED);
  const failed = partitions.filter(({ problems, error }) => problems.length > 0 || error !== null);
  if (failed.length > 0) {
    throw new Failure(`Verification failed for ${failed.length} of ${reports.length} partitions`);
  }
  if (unknown.length > 0) throw new Failure("");
}

function skipped({ topic, partition }: TopicPartition): RemoteLogVerification {
  const error = `skipped after ${ERRORS_IN_A_ROW_MAX} incomplete partitions in a row`;
  return { topic, partition, segments: 0, bytes: 0, problems: [], error };
}

function printResult(result: RemoteLogVerification, terminal: Terminal): void {
  const { segments, bytes, problems, error } = result;
  const faults = [problems.length > 0 && "damaged", error !== null && `incomplete: ${error}`];
  const fault = faults.filter(Boolean).join(", ");
  const verdict = fault === "" ? "ok" : terminal.paint("bad", fault);
  const size = `${segments} ${segments === 1 ? "segment" : "segments"}, ${sizeText(bytes)}`;
  terminal.print(`${placeName(result)}: ${size}, ${verdict}`);
  for (const problem of problems) terminal.print(`  ${problem}`);
}
