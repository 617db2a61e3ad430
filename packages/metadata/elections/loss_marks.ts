// The name of the empty file, in a log directory, that records a loss of committed records:
// `.odradek_lost.<topic id>.<partition>[.<from>-[<to>]]`. Health checks report it until it is
// deleted. They only list the directory, so the name has the offsets.

import { isUuid, type PartitionRef } from "@odradek/base";
import { LOSS_MARK_PREFIX } from "../directories.ts";

export interface RecordLoss extends PartitionRef {
  /** The first lost offset; undefined if it is unknown. */
  readonly fromOffset?: number | undefined;
  /** The end, exclusive, of the offsets that are known to be lost; undefined if none is. */
  readonly toOffset?: number | undefined;
}

export function lossMarkName({ topicId, partition, fromOffset, toOffset }: RecordLoss): string {
  const offsets = fromOffset === undefined ? "" : `.${fromOffset}-${toOffset ?? ""}`;
  return `${LOSS_MARK_PREFIX}${topicId}.${partition}${offsets}`;
}

/** Undefined if the name is not that of a loss mark. */
export function parseLossMark(name: string): RecordLoss | undefined {
  if (!name.startsWith(LOSS_MARK_PREFIX)) return undefined;
  const fields = /^([^.]+)\.(\d+)(?:\.(\d+)-(\d+)?)?$/.exec(name.slice(LOSS_MARK_PREFIX.length));
  const [, topicId = "", partition, from, to] = fields ?? [];
  if (!isUuid(topicId)) return undefined;
  const [fromOffset, toOffset] = [from, to].map((text) => (text ? Number(text) : undefined));
  return { topicId, partition: Number(partition), fromOffset, toOffset };
}
