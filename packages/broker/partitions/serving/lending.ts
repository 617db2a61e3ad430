// Tells other reactors of this one's partitions, so that they can answer consumers without asking.
// With the answer to a fetch they learn where to look how far the partition may be read. If there
// is much to read, they are also lent a stretch of the log.

import type { FetchTerms } from "../../replica/reading/fetch.ts";
import type { Replica } from "../../replica/replica.ts";
import type { FetchAnswer, FetchCall } from "../service.ts";
import type { Watcher } from "../../calls/waiters.ts";
import type { EndsBoard, LentPartition, LentStretch } from "./lent.ts";

/** Longer answers are worth a question. */
const ANSWER_BYTES_MAX = 32 << 10;
const STRETCH_BYTES = 256 << 10;
const STRETCH_BATCHES = 256;

export class Lending {
  readonly #board: EndsBoard;
  readonly #published = new WeakMap<Replica, PublishedEnds>();

  constructor(board: EndsBoard) {
    this.#board = board;
  }

  /** Returns undefined if the other reactor has to ask each time. */
  lend(
    partition: Replica,
    {
      call,
      terms,
      answer,
    }: {
      readonly call: FetchCall;
      readonly terms: FetchTerms;
      readonly answer: FetchAnswer;
    },
  ): LentPartition | undefined {
    // Followers report with each fetch, and racks decide who answers.
    if (terms.replicaId >= 0 || terms.rack || !partition.isLeader) return undefined;
    if (answer.diverging !== undefined || answer.nearer !== undefined) return undefined;
    const published = this.#published.get(partition) ?? this.#publish(partition);
    if (published === undefined) return undefined;
    const { row, mark } = published;
    const {
      leaderEpoch,
      log: { logStartOffset },
    } = partition;
    const stretch = mayGoOn(call, answer) ? stretchFor(partition, call, answer) : undefined;
    return { row, mark, leaderEpoch, logStartOffset, stretch };
  }

  #publish(partition: Replica): PublishedEnds | undefined {
    const row = this.#board.open();
    if (row === undefined) return undefined;
    const published = new PublishedEnds(partition, this.#board, row);
    this.#published.set(partition, published);
    return published;
  }
}

/** Whether the limit of the call has ended the answer, so that the next fetch finds more. */
function mayGoOn({ bytesMax }: FetchCall, { sizeBytes }: FetchAnswer): boolean {
  return sizeBytes > 0 && sizeBytes >= bytesMax && sizeBytes <= ANSWER_BYTES_MAX;
}

function stretchFor(
  partition: Replica,
  { fetchOffset: offset }: FetchCall,
  { sizeBytes }: FetchAnswer,
): LentStretch | undefined {
  const { log, highWatermark, lastStableOffset } = partition;
  // A partition may have lost what was read while other partitions of the same fetch were.
  if (offset < log.localStartOffset || offset >= highWatermark) return undefined;
  const limits = { upTo: highWatermark, bytesMax: STRETCH_BYTES, batchesMax: STRETCH_BATCHES };
  const stretch = log.stretch({ offset, ...limits });
  if (stretch === undefined) return undefined;
  const { lease, batches } = stretch;
  const length = lease.bytes.length;
  if (length < 2 * sizeBytes) {
    lease.release();
    return undefined;
  }
  const upTo = offset + (batches.at(-2) as number) + 1;
  try {
    const isCommitted = lastStableOffset >= upTo && log.abortedBetween(offset, upTo)?.length === 0;
    return { lease, batches, isCommitted };
  } catch (error) {
    lease.release();
    throw error;
  }
}

/** Keeps the row of a partition up to date until the partition is gone. */
class PublishedEnds implements Watcher {
  readonly row: number;
  mark: number;
  readonly #partition: Replica;
  readonly #board: EndsBoard;
  #leaderId: number;
  #leaderEpoch: number;
  #logStartOffset: number;
  #highWatermark: number;

  constructor(partition: Replica, board: EndsBoard, row: number) {
    this.row = row;
    this.#partition = partition;
    this.#board = board;
    this.#leaderId = partition.leaderId;
    this.#leaderEpoch = partition.leaderEpoch;
    this.#logStartOffset = partition.log.logStartOffset;
    this.#highWatermark = partition.highWatermark;
    this.mark = board.change(row, partition);
    partition.waiters.add(this);
  }

  look(): void {
    const {
      leaderId,
      leaderEpoch,
      highWatermark,
      log: { logStartOffset: startOffset },
    } = this.#partition;
    if (this.#partition.isGone) {
      this.#partition.waiters.remove(this);
      return this.#board.close(this.row);
    }
    const isSameLeader = leaderId === this.#leaderId && leaderEpoch === this.#leaderEpoch;
    const hasOnlyRisen =
      isSameLeader && startOffset === this.#logStartOffset && highWatermark >= this.#highWatermark;
    this.#leaderId = leaderId;
    this.#leaderEpoch = leaderEpoch;
    this.#logStartOffset = startOffset;
    this.#highWatermark = highWatermark;
    if (hasOnlyRisen) this.#board.advance(this.row, this.#partition);
    else this.mark = this.#board.change(this.row, this.#partition);
  }
}
