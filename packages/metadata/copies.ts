// A copy is a topic that is being filled with the batches of another log, at their original offsets
// and leader epochs, as in a restore. Until it is complete, it serves no client, its leaders do not
// record their own epochs, and retention and compaction are off.

import { COPY_EPOCH_GAP, isCopiedEpoch } from "@odradek/protocol/records/copy_epochs";
import { EXTENSION_STATE } from "./extensions/table.ts";

export { COPY_EPOCH_GAP, isCopiedEpoch };

/** A hidden topic config that describes the source. Only an incomplete copy has it. */
export const COPY_SOURCE_KEY = EXTENSION_STATE.copySource.key;

/** A cluster that takes over another's producers issues ids from a later range of this size. */
export const PRODUCER_ID_RANGE = 2 ** 32;

/** Undefined unless the topic with these stored configs is an incomplete copy. */
export function copySourceOf(configs: ReadonlyMap<string, string> | undefined): string | undefined {
  return configs?.get(COPY_SOURCE_KEY);
}

export function producerIdRange(producerId: number): number {
  return Math.floor(producerId / PRODUCER_ID_RANGE);
}

/** Marks a mirror: a copy that serves consumers while it follows its source. */
export const MIRROR_KEY = EXTENSION_STATE.mirror.key;

export function isMirror(configs: ReadonlyMap<string, string> | undefined): boolean {
  return configs?.has(MIRROR_KEY) === true;
}

export function isFenced(configs: ReadonlyMap<string, string> | undefined): boolean {
  return configs?.has(EXTENSION_STATE.fence.key) === true;
}

/** Whether a topic is a mirror or is becoming one, so that a link may change its group offsets. */
export function isReadOnly(configs: ReadonlyMap<string, string> | undefined): boolean {
  return isMirror(configs) || isFenced(configs);
}

/** Whether the fence names offsets to truncate to. An unreadable one may. */
export function isTruncated(configs: ReadonlyMap<string, string> | undefined): boolean {
  const { key, codec, version } = EXTENSION_STATE.fence;
  const text = configs?.get(key);
  if (text === undefined) return false;
  const fence = codec.decode(text, version);
  return !fence.ok || fence.value.endOffsets.length > 0;
}

export function fencedMessage(topic: string): string {
  const remedy = "use the new primary, or run odradek mirror unfence";
  return `Topic ${topic} is fenced, because it is becoming a mirror: ${remedy}`;
}

export function readOnlyMessage(topic: string): string {
  return (
    `Topic ${topic} is a read-only mirror: use its source cluster. Only if this cluster is to ` +
    "replace the source, run odradek mirror promote or failover"
  );
}

export interface EpochOffset {
  readonly offset: number;
  /** -1 if unknown. */
  readonly leaderEpoch: number;
}

export interface LogExtent {
  readonly startOffset: number;
  readonly endOffset: number;
}

/**
 * A group's offset outside the copied log would make a consumer apply `auto.offset.reset`. A moved
 * offset loses its leader epoch, which a consumer would take for a truncation.
 */
export function clampOffset<Offset extends EpochOffset>(committed: Offset, log: LogExtent): Offset {
  const offset = Math.max(log.startOffset, Math.min(log.endOffset, committed.offset));
  return offset === committed.offset ? committed : { ...committed, offset, leaderEpoch: -1 };
}
