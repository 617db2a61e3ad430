// Fences brokers whose sessions have expired: they lose their leaderships, and leave the ISRs.

import type { NodeId } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { SessionKey } from "../sessions/broker_sessions.ts";
import { BATCH_RECORDS_MAX, type Circumstances, type SlicedDecision } from "./decision.ts";
import { recordsWithoutBroker } from "./leaders.ts";

const FENCE = 1;
/** Limits the records in memory, and the time until the first new leaders. */
export const FENCED_AT_ONCE_MAX = 8;

/**
 * Fences the first `FENCED_AT_ONCE_MAX` brokers that are neither fenced nor registered again, in
 * one pass over the partitions, and elects none of them. The reply has their ids.
 */
export function* decideFenceBrokers(
  next: ClusterImage,
  keys: readonly SessionKey[],
  { config }: Pick<Circumstances, "config">,
): SlicedDecision<readonly NodeId[]> {
  const unfenced = keys.flatMap(({ id, epoch }) => {
    const broker = next.brokers.get(id);
    return broker?.epoch === epoch && !broker.isFenced ? [broker] : [];
  });
  const brokers = [...new Set(unfenced)].slice(0, FENCED_AT_ONCE_MAX);
  const ids = brokers.map(({ id }) => id);
  if (ids.length === 0) return { records: [], reply: ids };
  const changes = yield* recordsWithoutBroker({ image: next, config }, ...ids);
  return { records: withFencing(changes, ...brokers), reply: ids };
}

/**
 * No change is in a later batch than a fencing: a failover may keep only the first batches, and the
 * next controller makes the remaining changes only for an unfenced broker. The fencings begin their
 * batch if they fit, because brokers recognize an urgent batch by its first record.
 */
export function withFencing(
  changes: readonly MetadataRecordDraft[],
  ...brokers: readonly SessionKey[]
): MetadataRecordDraft[] {
  const fencings = brokers.map(({ id, epoch }): MetadataRecordDraft => {
    const type = "BrokerRegistrationChangeRecord";
    return { type, brokerId: id, brokerEpoch: BigInt(epoch), fenced: FENCE };
  });
  const inLastBatch = changes.length % BATCH_RECORDS_MAX;
  const after = inLastBatch + fencings.length <= BATCH_RECORDS_MAX ? inLastBatch : 0;
  return changes.toSpliced(changes.length - after, 0, ...fencings);
}
