// The hot calls that another reactor asks of this one's partitions: carried out in their order,
// answered when they are done. What it fetches is lent to it.

import { assert, Bug, type Lease, reason } from "@odradek/base";
import { isLater } from "@odradek/base/async/pending";
import { TAIL_BYTES_MAX } from "@odradek/log/reading/tail";
import { isRefused, type Refused, unlessRevoked } from "../../calls/refused.ts";
import type { FetchTerms } from "../../replica/reading/fetch.ts";
import type {
  AppendAnswer,
  FetchAnswer,
  FetchCall,
  Outcomes,
  PartitionService,
  ReadElsewhere,
} from "../../partitions/service.ts";
import { usesTails } from "../tails/remote_tails.ts";
import type { TailSubscriptions } from "../tails/subscriptions.ts";
import { type AppendAsk, readAppend, writeAppended } from "./append_frames.ts";
import type { HotCalls } from "./asked_calls.ts";
import { type FetchAsk, readFetch, readWait, type WaitAsk } from "./fetch_frames.ts";
import { type FetchedPart, writeFetched } from "./fetched_frames.ts";
import type { FlatReader } from "./flat_fields.ts";
import { FRAME, writeFailed, writeNumber, writeRevoke } from "./frames.ts";
import type { FrameReceiver } from "./receiver.ts";
import type { FrameSender } from "./sender.ts";

/** What this reactor does for the other one. */
export interface HotService {
  readonly metadata: {
    readonly endOffset: number;
    /** Resolves when everything below an offset is applied; undefined: it is. */
    until(endOffset: number): Promise<void> | undefined;
  };
  /** Without `written`, `append` is done with its batches when it returns. */
  readonly partitions: HotCalls & Pick<PartitionService, "written" | "leader" | "count">;
}

export interface AnsweringOptions {
  readonly input: FrameReceiver;
  readonly output: FrameSender;
  readonly subscriptions: TailSubscriptions;
  /** Answers what has no flat fields. */
  readonly answerPacked: (id: number, value: unknown) => void;
}

export class ServedCalls {
  readonly #options: AnsweringOptions;
  readonly #waits = new Map<number, AbortController>();
  readonly #lent = new Map<number, Lease>();
  /** As the partitions said last. */
  #writing: Promise<void> | undefined;
  /** The frames that are given back then. */
  #inWriting: number[] = [];
  #service: HotService | undefined;
  #lastLent = 0;
  #isEnded = false;

  constructor(options: AnsweringOptions) {
    this.#options = options;
  }

  serve(service: HotService): void {
    this.#service = service;
  }

  append(fields: FlatReader): void {
    const frame = this.#options.input.keep();
    const ask = readAppend(fields);
    this.#inTurn(ask, (service) => {
      try {
        const outcomes = service.partitions.append(ask.calls, { timeoutMs: ask.timeoutMs });
        if (!isLater(outcomes)) return this.#appended(ask, outcomes);
        outcomes.then((settled) => this.#appended(ask, settled)).catch(this.#failing(ask.id));
      } finally {
        this.#giveBack(frame, service.partitions.written?.());
      }
    });
  }

  fetch(fields: FlatReader): void {
    const ask = readFetch(fields);
    this.#inTurn(ask, ({ partitions }) => {
      const outcomes = partitions.fetch(ask.calls, ask.limits);
      if (!(outcomes instanceof Promise)) return this.#fetched(ask, outcomes);
      outcomes.then((settled) => this.#fetched(ask, settled)).catch(this.#failing(ask.id));
    });
  }

  wait(fields: FlatReader): void {
    const ask = readWait(fields);
    // Known from now on: it may be cancelled before it begins.
    const cancel = new AbortController();
    this.#waits.set(ask.id, cancel);
    this.#inTurn(ask, ({ partitions }) => {
      Promise.resolve(partitions.waitForData(ask.calls, { ...ask.terms, signal: cancel.signal }))
        .finally(() => this.#waits.delete(ask.id))
        .then(() => this.#waited(ask))
        .catch(this.#failing(ask.id));
    });
  }

  /** The other reactor has answered fetches by itself. */
  count(read: ReadElsewhere): void {
    this.#service?.partitions.count?.(read);
  }

  cancel(id: number): void {
    // Without a reason, this would create an exception with a stack trace.
    this.#waits.get(id)?.abort(null);
  }

  release(lent: number): void {
    const lease = this.#lent.get(lent);
    this.#lent.delete(lent);
    lease?.release();
  }

  /** The peer needs no more responses, and no longer reads the leased bytes. */
  end(): void {
    this.#isEnded = true;
    for (const cancel of this.#waits.values()) cancel.abort();
    const lent = [...this.#lent.values()];
    this.#lent.clear();
    for (const lease of lent) lease.release();
  }

  /** Calls begin in the order in which they came. Waits only if it must. */
  #inTurn(
    { id, metadataEnd }: AppendAsk | FetchAsk | WaitAsk,
    carryOut: (service: HotService) => void,
  ): void {
    try {
      const service = this.#service;
      assert(service !== undefined, "A reactor serves the others from the start");
      const behind = service.metadata.until(metadataEnd);
      if (behind === undefined) carryOut(service);
      else behind.then(() => carryOut(service)).catch(this.#failing(id));
    } catch (error) {
      this.#failing(id)(error);
    }
  }

  #giveBack(frame: number, writing: Promise<void> | undefined): void {
    const { input } = this.#options;
    if (writing === undefined) return input.giveBack(frame);
    if (writing === this.#writing) return void this.#inWriting.push(frame);
    const frames = [frame];
    this.#writing = writing;
    this.#inWriting = frames;
    const giveBack = (): void => {
      if (this.#writing === writing) this.#writing = undefined;
      for (const one of frames) input.giveBack(one);
    };
    // Whether it has failed is for those to say who wait for answers.
    void writing.then(giveBack, giveBack);
  }

  #failing(id: number): (error: unknown) => void {
    return (error) => {
      if (this.#isEnded) return;
      writeFailed(this.#options.output, { id, why: reason(error), isBug: error instanceof Bug });
    };
  }

  #appended({ id }: AppendAsk, outcomes: Outcomes<AppendAnswer>): void {
    if (this.#isEnded) return;
    const { output, answerPacked } = this.#options;
    if (!writeAppended(output, id, outcomes)) answerPacked(id, outcomes);
  }

  #waited({ id }: WaitAsk): void {
    if (!this.#isEnded) writeNumber(this.#options.output, FRAME.waited, id);
  }

  #fetched({ id, calls, limits }: FetchAsk, outcomes: Outcomes<FetchAnswer>): void {
    if (this.#isEnded) {
      for (const outcome of outcomes) if (!isRefused(outcome)) outcome.lease?.release();
      return;
    }
    const { output, answerPacked } = this.#options;
    const parts = outcomes.map((one, i) => this.#complete(one, calls[i] as FetchCall, limits));
    if (!writeFetched(output, id, parts)) answerPacked(id, parts);
  }

  /** Subscribes the other reactor to a partition whose end one of its consumers has reached. */
  #complete(
    read: Outcomes<FetchAnswer>[number],
    call: FetchCall,
    terms: FetchTerms,
  ): FetchedPart | Refused {
    const outcome = unlessRevoked(read);
    if (isRefused(outcome)) return outcome;
    const isWanted = usesTails(terms) && isAtEnd(call, outcome);
    const replica = isWanted && this.#service?.partitions.leader?.(call);
    if (replica) this.#options.subscriptions.add(replica);
    return this.#lend(outcome);
  }

  #lend(outcome: FetchAnswer): FetchedPart {
    const { lease } = outcome;
    if (lease === undefined) return outcome as FetchedPart;
    const lent = ++this.#lastLent;
    this.#lent.set(lent, lease);
    // Their bytes go: the connection that sends them over there is destroyed.
    lease.holder = {
      destroy: ({ message: why }) => {
        if (!this.#isEnded) writeRevoke(this.#options.output, lent, why);
      },
    };
    const { place } = lease;
    return {
      ...outcome,
      lease: { lent, place, bytes: place === undefined ? lease.bytes : undefined },
    };
  }
}

/** A result is also empty if other partitions have used up the size limit of the fetch. */
function isAtEnd(call: FetchCall, { sizeBytes, lastStableOffset }: FetchAnswer): boolean {
  if (sizeBytes === 0) return call.fetchOffset >= lastStableOffset;
  return sizeBytes < Math.min(call.bytesMax, TAIL_BYTES_MAX);
}
