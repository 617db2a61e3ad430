// Acquires records from the partitions of a share session, and waits until there are some.

import { sleep } from "@odradek/base";
import type { ShareFetchRequest } from "@odradek/protocol/messages/share_fetch";
import { type CallOutcome, isRefused } from "../calls/refused.ts";
import type { MaybePromise, Outcomes } from "../partitions/service.ts";
import { type Acquisition, nothingAcquired } from "../features/share/partitions/service.ts";
import { LOAD_WAIT_MS } from "../features/share/partitions/share_partition.ts";
import type { ShareSession, ShareSessionPartition } from "../features/share/share_sessions.ts";
import { countOwner, movesFor } from "./belonging.ts";
import { authorizeGroup } from "./group_requests.ts";
import { type IncomingShare, PartitionResolver } from "./share_requests.ts";

/** One partition of a session, with the result of the last attempt. */
export interface SharePart {
  readonly entry: ShareSessionPartition;
  /** Undefined if the partition is unknown or not authorized. */
  call: ShareSessionPartition | undefined;
  outcome: CallOutcome<Acquisition>;
}

const NOT_READ = nothingAcquired("blocked");
/** A fetch that others keep beating to the records pauses after this many attempts. */
const ATTEMPTS_PER_PAUSE = 32;

export class ShareFetchReading {
  /** In the order in which they use up MaxRecords. */
  readonly parts: readonly SharePart[];
  readonly #share: IncomingShare;
  readonly #request: ShareFetchRequest;
  readonly #session: ShareSession;
  readonly #bytesMax: number;
  readonly #bytesMin: number;
  #calls: ShareSessionPartition[] = [];
  /** The revision of the ACLs by which the partitions were last authorized. */
  #revision = 0;
  #isRetry = false;

  constructor(share: IncomingShare, request: ShareFetchRequest, session: ShareSession) {
    const { services, context } = share;
    const { config, quotas } = services;
    this.#share = share;
    this.#request = request;
    this.#session = session;
    const quotaBytes = quotas?.isOn ? Math.max(1, quotas.fetchBytesMax(context)) : request.maxBytes;
    this.#bytesMax = Math.min(request.maxBytes, config.value("fetch.max.bytes"), quotaBytes);
    this.#bytesMin = Math.min(request.minBytes, this.#bytesMax);
    const parts = partsOf(session, request.shareSessionEpoch);
    this.parts = parts;
    this.#authorize();
    if (request.shareSessionEpoch === 0) movesFor(services, context, parts);
    else countOwner(services, context, parts);
  }

  /** Sets the outcomes of the parts. The caller must release their leases. */
  async read(): Promise<void> {
    const { services, context } = this.#share;
    const { clock } = services;
    if (this.#request.maxRecords <= 0 || this.#bytesMax <= 0) return;
    const deadlineMs = context.receivedAtMs + this.#request.maxWaitMs;
    const loadDeadlineMs = Math.max(deadlineMs, context.receivedAtMs + LOAD_WAIT_MS);
    for (let attempt = 1; this.#mayAcquire(); attempt++) {
      const mustMeasure = this.#bytesMin > 1 && clock.monotonic() < deadlineMs;
      let outcomes = mustMeasure ? await this.#acquire(0) : undefined;
      if (outcomes === undefined || this.#hasEnoughBytes(outcomes)) {
        outcomes = await this.#acquire(this.#request.maxRecords);
      }
      if (this.#store(outcomes)) return;
      const found = outcomes as readonly Acquisition[];
      const loading = this.#calls.filter((_, i) => found[i]?.status === "loading");
      const nowMs = clock.monotonic();
      if (loading.length > 0 && nowMs < loadDeadlineMs) {
        await this.#wait(loading, undefined, Math.min(LOAD_WAIT_MS, loadDeadlineMs - nowMs));
      } else if (nowMs < deadlineMs || mustMeasure) {
        if (this.#bytesMin <= 0 && found.some(({ status }) => status === "read")) return;
        await this.#wait(this.#calls, found, deadlineMs - nowMs);
      } else return;
      if (attempt % ATTEMPTS_PER_PAUSE === 0) await sleep(clock, 1);
    }
  }

  #mayAcquire(): boolean {
    const { services, context, member } = this.#share;
    if (this.#session.hasEnded || context.signal.aborted) return false;
    // A fetch may wait for as long as its client likes, so an ACL may have been revoked.
    if (this.#revision !== services.hooks.revision()) {
      authorizeGroup(services, context, { operation: "Read", groupId: member.groupId });
      this.#authorize();
    }
    return this.#calls.length > 0;
  }

  #authorize(): void {
    const resolver = new PartitionResolver(this.#share);
    this.#revision = this.#share.services.hooks.revision();
    this.#calls = [];
    for (const part of this.parts) {
      const error = resolver.errorOf(part.entry);
      part.call = error === undefined ? part.entry : undefined;
      part.outcome = error ?? NOT_READ;
      if (error === undefined) this.#calls.push(part.entry);
    }
  }

  #acquire(recordsMax: number): MaybePromise<Outcomes<Acquisition>> {
    const { services, member } = this.#share;
    const isRetry = this.#isRetry;
    this.#isRetry = true;
    return services.shares.acquire(this.#calls, {
      groupId: member.groupId,
      memberId: member.memberId,
      recordsMax,
      bytesMax: this.#partitionBytesMax,
      minOneBatch: true,
      isRetry,
    });
  }

  /** The partitions share MaxBytes evenly. Rounding up lets them reach any MinBytes together. */
  get #partitionBytesMax(): number {
    return Math.ceil(this.#bytesMax / this.#calls.length);
  }

  #hasEnoughBytes(outcomes: Outcomes<Acquisition>): boolean {
    let bytes = 0;
    for (const outcome of outcomes) if (!isRefused(outcome)) bytes += outcome.availableBytes;
    return bytes >= this.#bytesMin;
  }

  /** Returns whether the client must get a response now. */
  #store(outcomes: Outcomes<Acquisition>): boolean {
    let next = 0;
    let hasNews = false;
    for (const part of this.parts) {
      if (part.call === undefined) continue;
      const outcome = outcomes[next++] ?? NOT_READ;
      part.outcome = outcome;
      hasNews ||= isRefused(outcome) || outcome.lease !== undefined || outcome.status === "deleted";
    }
    return hasNews;
  }

  /** `found`: the result of the last attempt; undefined to wait until the partitions are loaded. */
  #wait(
    calls: readonly ShareSessionPartition[],
    found: readonly Acquisition[] | undefined,
    timeoutMs: number,
  ): Promise<void> {
    const { services, context, member } = this.#share;
    return services.shares.waitForRecords(calls, {
      groupId: member.groupId,
      memberId: member.memberId,
      bytesMin: Math.max(1, this.#bytesMin),
      bytesFound: found?.map(({ availableBytes }) => availableBytes) ?? [],
      bytesMax: this.#partitionBytesMax,
      isUntilLoaded: found === undefined,
      timeoutMs: Math.max(0, Math.ceil(timeoutMs)),
      signal: context.signal,
    });
  }
}

/**
 * Partitions that have not returned records yet come first, rotated by the epoch as in Kafka. The
 * others follow, least recently served first. Rotating those too could starve a partition, because
 * ShareAcknowledge also counts epochs.
 */
function partsOf(session: ShareSession, epoch: number): SharePart[] {
  const unserved: SharePart[] = [];
  const served: SharePart[] = [];
  for (const entry of session.partitions.values()) {
    (entry.wasServed ? served : unserved).push({ entry, call: entry, outcome: NOT_READ });
  }
  if (unserved.length === 0) return served;
  const first = epoch % unserved.length;
  return [...unserved.slice(first), ...unserved.slice(0, first), ...served];
}
