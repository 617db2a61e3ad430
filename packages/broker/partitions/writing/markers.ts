// Writes the ends of transactions as the leader of a partition, when their coordinators ask for it.
// The markers of one call get one write.

import { buildMarker } from "@odradek/log/producers/markers";
import type { Batch } from "@odradek/protocol/records/batch";
import type { TransactionMarker } from "../../coordinators/fold.ts";
import type { PartitionCore } from "../core.ts";
import { isRefused, type Refused, refusedBy } from "../refused.ts";
import { checkInSync, checkLeader } from "../replica/checks.ts";
import { checkMarker } from "./copied_producers.ts";
import { takingTime } from "./in_turn.ts";

export interface EndedTransactions {
  /** The high watermark passes this when all that was written is committed. */
  readonly nextOffset: number;
  /** The refusals in the order of the markers. Undefined: the marker was written. */
  readonly refusals: readonly (Refused | undefined)[];
}

/** As `Partition.endTransactions`. */
export async function endTransactions(
  core: PartitionCore,
  markers: readonly TransactionMarker[],
): Promise<EndedTransactions> {
  const ended = await core.activity.writes.take(() => write(core, markers));
  await core.flushed(ended.nextOffset);
  return ended;
}

async function write(
  core: PartitionCore,
  markers: readonly TransactionMarker[],
): Promise<EndedTransactions> {
  checkLeader(core);
  checkInSync(core);
  const refusals: (Refused | undefined)[] = [];
  let batches: Batch[] = [];
  const producers = new Set<number>();
  for (const requested of markers) {
    // Another marker of the same producer is judged by what the log knows after the first one.
    if (producers.has(requested.producerId)) {
      await store(core, batches);
      batches = [];
      producers.clear();
    }
    const marker = validated(core, requested);
    refusals.push(isRefused(marker) ? marker : undefined);
    if (isRefused(marker)) continue;
    producers.add(marker.producerId);
    batches.push(buildMarker({ ...marker, timestamp: core.clock.now() }));
  }
  await store(core, batches);
  return { nextOffset: core.log.endOffset, refusals };
}

function validated(core: PartitionCore, marker: TransactionMarker): TransactionMarker | Refused {
  try {
    return checkMarker(core, marker);
  } catch (error) {
    return refusedBy(error);
  }
}

async function store(core: PartitionCore, batches: readonly Batch[]): Promise<void> {
  const { log } = core;
  if (batches.length === 0) return;
  if (log.mustRoll(batches)) await takingTime(core, core.leaderEpoch, () => log.roll());
  let offset = log.endOffset;
  for (const batch of batches) {
    batch.setBaseOffset(offset);
    batch.setLeaderEpoch(core.leaderEpoch);
    offset = batch.nextOffset;
  }
  log.append(batches);
  core.advance();
  core.wakeFollowers();
}
