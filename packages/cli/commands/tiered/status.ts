// odradek tiered status: both sizes, the offsets and the upload lag of each tiered partition.

import type { Cluster } from "@odradek/client";
import { reportJson } from "@odradek/operations/health/finding";
import { unresponsiveIds } from "@odradek/operations/snapshot/unknown";
import { durationText, placeName, sizeText } from "@odradek/operations/texts";
import { type TieredPartitionReport, tieringProblems } from "@odradek/operations/tiered/problems";
import { readTieredStatus, type TieredStatus } from "@odradek/operations/tiered/status";
import { Failure } from "../../failure.ts";
import { connection } from "../../flags/connection.ts";
import { printTable, type TableRow } from "../../groups/table.ts";
import { readUnresponsive, warnOfUnknown } from "../../operations/unknown.ts";
import type { Terminal } from "../../terminal.ts";

export interface TieredFlags {
  readonly topic?: string;
  readonly json?: boolean;
}

export const NOTHING_TIERED = "No broker reports a partition that Odradek has tiered";

const TITLES = "PARTITION LEADER LOCAL REMOTE START LOCAL-START UPLOADED LAG LAG-TIME STATE";
const COLUMNS = TITLES.split(" ").map((title) => {
  return { title, width: title.length, isRagged: title === "STATE" };
});

export async function showTieredStatus(flags: TieredFlags, terminal: Terminal): Promise<void> {
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  const { partitions, pendingDeletions, unknown } = await readSelected(cluster, flags);
  const problems = tieringProblems(partitions).map(reportJson);
  if (flags.json === true) {
    terminal.print(JSON.stringify({ partitions, pendingDeletions, problems, unknown }));
  } else {
    if (partitions.length === 0) terminal.print(NOTHING_TIERED);
    else printTable(terminal, COLUMNS, partitions.map(rowOf));
    if (pendingDeletions > 0 && flags.topic === undefined) {
      const topics = `deleted or untiered ${pendingDeletions === 1 ? "topic" : "topics"}`;
      terminal.print(`The objects of ${pendingDeletions} ${topics} await deletion`);
    }
  }
  warnOfUnknown(unknown, terminal);
  for (const { fault, remedy } of problems) {
    terminal.remark([`Error: ${fault}`, `  ${remedy}`], "bad");
  }
  if (problems.length + unknown.length > 0) throw new Failure("");
}

/** Throws Failure if the flags name a topic that is not tiered. */
export async function readSelected(
  cluster: Cluster,
  { topic }: TieredFlags,
): Promise<TieredStatus> {
  const unresponsive = await readUnresponsive(cluster);
  const status = await readTieredStatus(cluster, { topic, skipped: unresponsiveIds(unresponsive) });
  const unknown = [...unresponsive, ...status.unknown];
  if (topic !== undefined && status.partitions.length + unknown.length === 0) {
    throw new Failure(`Topic ${topic} does not exist, or Odradek has not tiered it`);
  }
  return { ...status, unknown };
}

function rowOf(one: TieredPartitionReport): TableRow {
  const { state, isLeader } = one;
  const isKnown = isLeader && one.isConfirmed;
  const look = state === "starting" || state === "paused" ? "warning" : "bad";
  return [
    placeName(one),
    isLeader ? one.broker : "-",
    sizeText(one.localBytes),
    isKnown ? sizeText(one.remoteBytes) : "-",
    one.logStartOffset,
    one.localStartOffset,
    isKnown && one.uploadedOffset >= 0 ? one.uploadedOffset : "-",
    isLeader ? sizeText(one.lagBytes) : "-",
    isLeader ? durationText(one.lagMs) : "-",
    state === "ok" ? state : { value: state, look },
  ];
}
