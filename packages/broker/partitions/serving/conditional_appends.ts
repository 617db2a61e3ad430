// Lets several writers share a partition as a state machine's log. A writer reads all that is
// committed, decides, and appends on the condition that the log still ends where it has read to.
// A committed offset identifies the whole log before it, so the condition needs no leader epoch.

import { copyBytes } from "@odradek/base/mapped_memory";
import { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import { fetchFrom } from "../../replica/reading/fetch.ts";
import type { Replica } from "../../replica/replica.ts";
import { appendOwn } from "../../replica/writing/append.ts";
import type {
  AppendAtCall,
  AppendAtResult,
  AppendTerms,
  CommittedBatches,
  CommittedReadCall,
  Outcomes,
} from "../service.ts";
import type { WaitingRequests } from "../../calls/waiting_requests.ts";
import { untilCommitted } from "./committed.ts";
import type { PartitionAccess } from "./partition_access.ts";

const CONSUMER = -1;

export class ConditionalAppends {
  readonly #access: PartitionAccess;
  readonly #requests: WaitingRequests;
  readonly #conflicts = new WeakMap<Replica, number>();

  constructor(access: PartitionAccess, requests: WaitingRequests) {
    this.#access = access;
    this.#requests = requests;
  }

  read(calls: readonly CommittedReadCall[]): Promise<Outcomes<CommittedBatches>> {
    return Promise.all(calls.map((call) => this.#access.answer(call, (one) => read(one, call))));
  }

  append(calls: readonly AppendAtCall[], terms: AppendTerms): Promise<Outcomes<AppendAtResult>> {
    return Promise.all(
      calls.map((call) => this.#access.answer(call, (one) => this.#append(one, call, terms))),
    );
  }

  async #append(
    partition: Replica,
    { batch, offset }: AppendAtCall,
    { timeoutMs }: AppendTerms,
  ): Promise<AppendAtResult> {
    const { leaderEpoch } = partition;
    let appendedEnd: number | undefined;
    try {
      appendedEnd = (await appendOwn(partition, new Batch(batch), { leaderEpoch, offset }))
        .nextOffset;
    } catch (error) {
      if (!(error instanceof Refusal) || error.error !== "OFFSET_OUT_OF_RANGE") throw error;
      this.#conflicts.set(partition, ((this.#conflicts.get(partition) ?? 0) + 1) | 0);
    }
    // The loser of a conflict waits too: it can decide again only once it can read the winner.
    const target = { partition, leaderEpoch, nextOffset: appendedEnd ?? partition.log.endOffset };
    await untilCommitted(this.#access, target, { timeoutMs, requests: this.#requests });
    const conflicts = this.#conflicts.get(partition) ?? 0;
    return { isAppended: appendedEnd !== undefined, conflicts };
  }
}

async function read(partition: Replica, call: CommittedReadCall): Promise<CommittedBatches> {
  partition.check("read");
  // A new leader's high watermark can be lower than what its predecessor has acknowledged.
  if (!partition.isHighWatermarkKnown) throw new Refusal("OFFSET_NOT_AVAILABLE");
  const { offset, lastEpoch: lastFetchedEpoch, bytesMax } = call;
  const fetchOffset = offset < 0 ? partition.log.logStartOffset : offset;
  const { lease, highWatermark, diverging, remote } = await fetchFrom(
    partition,
    { fetchOffset, lastFetchedEpoch, leaderEpoch: -1, bytesMax },
    { replicaId: CONSUMER, isReadCommitted: false, bytesLeft: bytesMax, minOneBatch: true },
  );
  try {
    if (diverging !== undefined) throw new Refusal("OFFSET_OUT_OF_RANGE");
    if (remote !== undefined) {
      throw new Refusal("INVALID_CONFIG", `Topic ${partition.topic} must not use tiered storage`);
    }
    if (lease?.isRevoked === true) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
    const batches = new Uint8Array(lease?.bytes.length ?? 0);
    if (lease !== undefined) copyBytes(lease.bytes, batches, 0);
    return { batches, highWatermark };
  } finally {
    lease?.release();
  }
}
