// Serves consumers at the end of another reactor's partitions, from the updates that it sends
// (`subscriptions.ts`). Their fetches and waits then need no call. Followers and consumers with a
// rack always ask the owner, which tracks their progress or selects their replica.

import type { Clock, PartitionRef, Timer, Uuid } from "@odradek/base";
import type { TailRing } from "@odradek/log/reading/tail";
import type {
  FetchAnswer,
  FetchCall,
  FetchLimits,
  ReadElsewhere,
} from "../../partitions/service.ts";
import type { FetchTerms } from "../../replica/reading/fetch.ts";
import type { Resting, RestWish } from "../../replica/reading/rest.ts";
import type { TailUpdate } from "../../replica/reading/tail_feed.ts";
import { writeRead } from "../ring/fetch_frames.ts";
import { FRAME, writeNumber } from "../ring/frames.ts";
import type { FrameSender } from "../ring/sender.ts";
import { RemoteRest, RemoteTail } from "./remote_tail.ts";
import type { SubscribedPartition } from "./tail_frames.ts";

export interface RemoteTailsOptions {
  readonly clock: Pick<Clock, "monotonic" | "schedule">;
  /** Stores the batches of all links of a reactor, in a fixed amount of memory. */
  readonly memory: TailRing;
}

/** The delay after which the owner's metrics include a read. */
const REPORT_MS = 250;
/** A subscription without waiters ends after this many updates and expiry checks without a read. */
const UNUSED_MAX = 64;
const EXPIRY_CHECK_MS = 10_000;

export function usesTails({ replicaId, rack }: FetchTerms): boolean {
  return replicaId < 0 && !rack;
}

export class RemoteTails {
  readonly #output: FrameSender;
  readonly #options: RemoteTailsOptions;
  readonly #byId = new Map<number, RemoteTail>();
  readonly #byTopic = new Map<Uuid, Map<number, RemoteTail>>();
  readonly #unreported: RemoteTail[] = [];
  #reportTimer: Timer | undefined;
  #expiryTimer: Timer | undefined;

  constructor(output: FrameSender, options: RemoteTailsOptions) {
    this.#output = output;
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#byId.size === 0;
  }

  /** Returns the result of each call, or undefined where the owner has to be asked. */
  read(calls: readonly FetchCall[], limits: FetchLimits): (FetchAnswer | undefined)[] {
    const { replicaId, isReadCommitted, bytesMax: bytesLeft } = limits;
    const terms = { replicaId, isReadCommitted, bytesLeft, nowMs: this.#options.clock.monotonic() };
    const results: (FetchAnswer | undefined)[] = [];
    for (const call of calls) {
      const tail = this.#byTopic.get(call.topicId)?.get(call.partition);
      const result = tail?.read(call, terms);
      results.push(result);
      if (tail === undefined || result === undefined) continue;
      terms.bytesLeft -= result.sizeBytes;
      this.#readsOf(tail).requests++;
    }
    return results;
  }

  /** Adds sent bytes to the next report. Returns false if the partition has no subscription. */
  countLater({ topicId, partition }: PartitionRef, bytes: number): boolean {
    const tail = this.#byTopic.get(topicId)?.get(partition);
    if (tail !== undefined) this.#readsOf(tail).bytes += bytes;
    return tail !== undefined;
  }

  /** As `PartitionService.rest`. */
  rest(call: FetchCall, wish: RestWish): Resting | undefined {
    const tail = this.#byTopic.get(call.topicId)?.get(call.partition);
    const mayRest = tail !== undefined && usesTails(wish.terms) && tail.isQuiet(call, wish.terms);
    return mayRest ? new RemoteRest(tail, call, wish) : undefined;
  }

  add(id: number, subscribed: SubscribedPartition): void {
    const { topicId, partition } = subscribed;
    const previous = this.#byTopic.get(topicId)?.get(partition);
    if (previous !== undefined) this.#unsubscribe(previous);
    const tail = new RemoteTail(id, subscribed, this.#options.memory);
    this.#byId.set(id, tail);
    this.#byTopic.getOrInsertComputed(topicId, () => new Map()).set(partition, tail);
    this.#expireLater();
  }

  /** Updates can still arrive after this reactor has unsubscribed. */
  update(id: number, update: TailUpdate): void {
    const tail = this.#byId.get(id);
    if (tail === undefined) return;
    if (isExpired(tail)) this.#unsubscribe(tail);
    else tail.update(update, this.#options.clock.monotonic());
  }

  remove(id: number): void {
    const tail = this.#byId.get(id);
    if (tail === undefined) return;
    const { topicId, partition } = tail.reads;
    const topic = this.#byTopic.get(topicId);
    topic?.delete(partition);
    if (topic?.size === 0) this.#byTopic.delete(topicId);
    this.#byId.delete(id);
    tail.end();
  }

  /** Called when either reactor stops. */
  end(): void {
    this.#reportTimer?.cancel();
    this.#expiryTimer?.cancel();
    for (const id of this.#byId.keys()) this.remove(id);
  }

  #unsubscribe({ id }: RemoteTail): void {
    this.remove(id);
    writeNumber(this.#output, FRAME.unsubscribe, id);
  }

  /** The counters that the next report includes. The caller must add to one of them. */
  #readsOf(tail: RemoteTail): ReadElsewhere {
    const { reads } = tail;
    const isListed = reads.requests > 0 || reads.bytes > 0;
    if (!isListed && this.#unreported.push(tail) === 1) this.#reportLater();
    return reads;
  }

  #reportLater(): void {
    this.#reportTimer = this.#options.clock.schedule(REPORT_MS, () => {
      if (this.#output.backlog > 0) this.#reportLater();
      else this.#report();
    });
  }

  /** Requests are counted by topic, so the empty reads of a topic share a frame. */
  #report(): void {
    const empty = new Map<Uuid, ReadElsewhere>();
    for (const { reads } of this.#unreported.splice(0)) {
      const ofTopic = empty.get(reads.topicId);
      if (reads.bytes > 0) writeRead(this.#output, reads);
      else if (ofTopic === undefined) empty.set(reads.topicId, { ...reads });
      else ofTopic.requests += reads.requests;
      reads.requests = 0;
      reads.bytes = 0;
    }
    for (const reads of empty.values()) writeRead(this.#output, reads);
  }

  #expireLater(): void {
    this.#expiryTimer ??= this.#options.clock.schedule(EXPIRY_CHECK_MS, () => {
      this.#expiryTimer = undefined;
      for (const tail of this.#byId.values()) if (isExpired(tail)) this.#unsubscribe(tail);
      if (!this.isEmpty) this.#expireLater();
    });
  }
}

/** Counts one more occasion on which the tail was not in use. */
function isExpired(tail: RemoteTail): boolean {
  return tail.waiters.size === 0 && ++tail.unused > UNUSED_MAX;
}
