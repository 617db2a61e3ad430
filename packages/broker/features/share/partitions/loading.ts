// Loads a share partition from the share coordinator, and decides its start offset if it has none.

import { NO_STATE_VERSION } from "@odradek/protocol/messages/odradek/share_state_version";
import type { ShareOffsetReset } from "../../../groups/share/config.ts";
import type { SharePartitionRef } from "../../../coordinators/share_state.ts";
import type { Replica } from "../../../replica/replica.ts";
import type { StoredProgress } from "../state_batches.ts";
import { type CallOutcome, isRefused, type Refused } from "../../../calls/refused.ts";
import { waitFor } from "../../../calls/waiters.ts";
import type { ShareContext } from "./context.ts";
import { InFlightRecords } from "./state/in_flight.ts";
import type { OffsetSpan } from "./state/ranges.ts";

/** What every write of a share partition carries, so that the coordinator can fence it. */
export interface WriteEpochs {
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
  readonly loadedVersion: number;
}

export interface LoadedShareState {
  readonly epochs: WriteEpochs;
  readonly records: InFlightRecords;
  /** What the share coordinator is known to have: the loaded state, or the last write. */
  readonly confirmed: StoredProgress;
}

export interface LoadResult extends LoadedShareState {
  /** Whether this load has decided the start offset, so that no record was ever delivered. */
  readonly isFirst: boolean;
}

interface LoadContext extends ShareContext {
  /** The first offset at or after a timestamp, in either tier. */
  readonly findOffset: (timestamp: number) => Promise<number | undefined>;
}

export const NOT_LEADER: Refused = { refused: "NOT_LEADER_OR_FOLLOWER" };

/** The longest wait for a new leader to learn its high watermark. */
const HIGH_WATERMARK_WAIT_MS = 30_000;

/** Rejects with Fault if the disk fails. */
export async function loadState(
  partition: Replica,
  ref: SharePartitionRef,
  context: LoadContext,
): Promise<CallOutcome<LoadResult>> {
  const { stateClient, configOf } = context;
  const { leaderEpoch } = partition;
  // `latest` means the time of the first fetch, however long the coordinator takes.
  const knownEnd = partition.isHighWatermarkKnown ? partition.highWatermark : undefined;
  const { endOffset } = partition.log;
  const stored = await stateClient.read({ ...ref, leaderEpoch, loadedVersion: 0 });
  if (isRefused(stored)) return clientErrorOf(stored);
  const storedEnd = Math.max(
    stored.startOffset,
    (stored.stateBatches.at(-1)?.lastOffset ?? -1) + 1,
  );
  if (storedEnd > endOffset && partition.isLeaderIn(leaderEpoch)) {
    const span = { firstOffset: endOffset, lastOffset: storedEnd - 1 };
    reportBeyondLogEnd(`${ref.groupId} on ${partition.topic}-${ref.partition}`, span, context);
  }
  const loadedVersion = stored.version ?? NO_STATE_VERSION;
  const epochs = { stateEpoch: stored.stateEpoch, leaderEpoch, loadedVersion };
  const { offsetReset, deliveryCountLimit } = configOf(ref.groupId);
  let { startOffset } = stored;
  if (startOffset < 0) {
    const offset = await resetOffset(partition, { offsetReset, knownEnd }, context);
    if (offset === undefined) return NOT_LEADER;
    startOffset = offset;
    // Otherwise the next load would decide again, and skip the records produced until then.
    const changes = { startOffset, deliveryCompleteCount: 0, stateBatches: [] };
    const written = await stateClient.write({ ...ref, ...epochs, ...changes });
    if (isRefused(written)) return clientErrorOf(written);
  }
  const confirmed = { startOffset, stateBatches: stored.stateBatches };
  const records = InFlightRecords.load({ ...stored, startOffset }, deliveryCountLimit);
  return { epochs, records, confirmed, isFirst: stored.startOffset < 0 };
}

/**
 * New records get these offsets and inherit their state. As in Kafka, only a reset corrects that:
 * a leader cannot lower the stored start offset, and an operator may have chosen it.
 */
function reportBeyondLogEnd(
  name: string,
  { firstOffset, lastOffset }: OffsetSpan,
  { counts, log }: ShareContext,
): void {
  counts.shareLoadsBeyondLogEnd++;
  log.warn(
    name,
    `The state of share group ${name} is beyond the log end offset, so the group can skip new ` +
      `records at offsets ${firstOffset} to ${lastOffset}. If the log has lost records, stop ` +
      `the consumers and reset the group to offset ${firstOffset} or lower`,
  );
}

interface Reset {
  readonly offsetReset: ShareOffsetReset;
  readonly knownEnd: number | undefined;
}

/** Returns undefined if this replica does not lead, or cannot tell the end of the log. */
async function resetOffset(
  partition: Replica,
  { offsetReset, knownEnd }: Reset,
  { clock, findOffset }: LoadContext,
): Promise<number | undefined> {
  if (offsetReset.strategy === "earliest") return partition.log.logStartOffset;
  const isReady = (): boolean => partition.isHighWatermarkKnown || !partition.isLeader;
  await waitFor({ waitables: [partition], isReady, timeoutMs: HIGH_WATERMARK_WAIT_MS, clock });
  if (!partition.isLeader || !partition.isHighWatermarkKnown) return undefined;
  const end = knownEnd ?? partition.highWatermark;
  if (offsetReset.strategy !== "by_duration") return end;
  const timestamp = Math.max(0, clock.now() - offsetReset.durationMs);
  return Math.min(end, (await findOffset(timestamp)) ?? end);
}

/** Converts an error of the share coordinator into one that share consumers expect. */
export function clientErrorOf({ refused, detail }: Refused): Refused {
  switch (refused) {
    case "COORDINATOR_NOT_AVAILABLE":
    case "UNKNOWN_TOPIC_OR_PARTITION":
      return { refused, detail };
    case "FENCED_LEADER_EPOCH":
    case "FENCED_STATE_EPOCH":
      return { refused: "NOT_LEADER_OR_FOLLOWER", detail };
    default:
      return {
        refused: "UNKNOWN_SERVER_ERROR",
        detail: `The share coordinator returned ${refused}${detail ? `: ${detail}` : ""}`,
      };
  }
}
