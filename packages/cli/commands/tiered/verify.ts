// odradek tiered verify: checks that the objects of tiered partitions exist and are intact.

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
  for (const report of reports) {
    const result = await verifyRemoteLog(cluster, report, options);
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

function printResult(result: RemoteLogVerification, terminal: Terminal): void {
  const { segments, bytes, problems, error } = result;
  const faults = [problems.length > 0 && "damaged", error !== null && `incomplete: ${error}`];
  const fault = faults.filter(Boolean).join(", ");
  const verdict = fault === "" ? "ok" : terminal.paint("bad", fault);
  const size = `${segments} ${segments === 1 ? "segment" : "segments"}, ${sizeText(bytes)}`;
  terminal.print(`${placeName(result)}: ${size}, ${verdict}`);
  for (const problem of problems) terminal.print(`  ${problem}`);
}
