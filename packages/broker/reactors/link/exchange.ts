// Carries calls between two reactors by messages. Each end makes calls and answers those of the
// other one.

import { assert, Bug, reason } from "@odradek/base";
import type { BeforeTruncate, FileTruncation } from "@odradek/log/disk/windows";
import type { FetchAnswer, Outcomes, WaitTerms } from "../../partitions/service.ts";
import { CALL_LIST, callOn, type ReactorCall, type ReactorServices } from "./calls.ts";
import { CrossingLeases, type ForeignViews } from "./leases.ts";
import type { LinkFailure, LinkMessage, LinkQuestion, MessageWay } from "./way.ts";
import { ReactorStopped } from "../../calls/reactor_stopped.ts";

/** The metadata that a reactor has applied. */
export interface FollowedMetadata {
  readonly endOffset: number;
  /** Resolves when everything below an offset is applied; undefined: it is. */
  until(endOffset: number): Promise<void> | undefined;
}

/** The services of a reactor for the others. */
export interface Served extends ReactorServices {
  readonly metadata: FollowedMetadata;
}

export interface ExchangeOptions {
  readonly windows: ForeignViews;
  /** The services of this reactor; undefined until it has them. */
  readonly served: () => Served | undefined;
  /** Ends the leases of this reactor on bytes that the other one is about to truncate. */
  readonly endLeases: BeforeTruncate;
  /** Called once, when either reactor stops. */
  readonly ended: () => void;
}

interface WaitingCaller {
  resolve(value: unknown): void;
  reject(cause: Error): void;
}

export class Exchange {
  readonly #way: MessageWay;
  readonly #options: ExchangeOptions;
  readonly #leases: CrossingLeases;
  readonly #asked = new Map<number, WaitingCaller>();
  readonly #cancels = new Map<number, AbortController>();
  #isClosed = false;
  #nextId = 1;

  constructor(way: MessageWay, options: ExchangeOptions) {
    this.#way = way;
    this.#options = options;
    this.#leases = new CrossingLeases(way, options.windows);
    way.receive({ take: (message) => this.#take(message), ended: () => this.#end() });
  }

  /** Resolves with the other reactor's response. Rejects with ReactorStopped. */
  ask(call: ReactorCall, args: unknown[]): Promise<unknown> {
    if (this.#isClosed) return Promise.reject(new ReactorStopped());
    switch (call.carries) {
      case "batches":
        return this.#ask(call, this.#withKeptBatches(args));
      case "leases":
        return this.#ask(call, args).then((outcomes) =>
          (outcomes as Outcomes<FetchAnswer>).map((outcome) => this.#leases.borrow(outcome)),
        );
      case "signal":
        return this.#askUntilAborted(call, args);
      default:
        return this.#ask(call, args);
    }
  }

  /** Resolves when the other reactor has dropped a window that this one is about to unmap. */
  letGo(window: number): Promise<void> {
    return this.#reclaim({ kind: "let go", id: this.#nextId++, window });
  }

  /** Resolves when the other reactor has no lease on the bytes that a truncation removes. */
  endLeases(truncation: FileTruncation): Promise<void> {
    return this.#reclaim({ kind: "end leases", id: this.#nextId++, truncation });
  }

  #reclaim(message: Extract<LinkMessage, { kind: "let go" | "end leases" }>): Promise<void> {
    // A reactor that has stopped holds nothing.
    if (this.#isClosed) return Promise.resolve();
    return new Promise((resolve) => {
      this.#asked.set(message.id, { resolve: () => resolve(), reject: () => resolve() });
      this.#way.post(message);
    });
  }

  close(): void {
    this.#way.close();
    this.#end();
  }

  #end(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const { reject } of this.#asked.values()) reject(new ReactorStopped());
    for (const cancel of this.#cancels.values()) cancel.abort();
    this.#asked.clear();
    this.#leases.end();
    this.#options.ended();
  }

  #ask({ number, service }: ReactorCall, args: unknown[]): Promise<unknown> {
    const id = this.#nextId++;
    return new Promise((resolve, reject) => {
      this.#asked.set(id, { resolve, reject });
      const applied = this.#options.served()?.metadata.endOffset ?? 0;
      const metadataEnd = service === "moves" ? 0 : applied;
      this.#way.post({ kind: "ask", id, call: number, args, metadataEnd });
    });
  }

  #withKeptBatches([calls, ...terms]: unknown[]): unknown[] {
    const kept = (calls as readonly { readonly batch: Uint8Array }[]).map((call) => {
      return { ...call, batch: this.#way.keep(call.batch) };
    });
    return [kept, ...terms];
  }

  async #askUntilAborted(call: ReactorCall, [calls, terms]: unknown[]): Promise<unknown> {
    const { signal, ...plain } = terms as WaitTerms;
    const id = this.#nextId;
    const cancel = (): void => this.#way.post({ kind: "cancel", id });
    signal.addEventListener("abort", cancel, { once: true });
    try {
      const asked = this.#ask(call, [calls, plain]);
      // A signal that has aborted sends no event.
      if (signal.aborted) cancel();
      return await asked;
    } finally {
      signal.removeEventListener("abort", cancel);
    }
  }

  #take(message: LinkMessage): void {
    switch (message.kind) {
      case "ask":
        return void this.#answer(message);
      case "answer":
        return this.#settle(message.id, (asked) => asked.resolve(message.value));
      case "failed":
        return this.#settle(message.id, (asked) => asked.reject(causeOf(message)));
      case "cancel":
        return this.#cancels.get(message.id)?.abort();
      case "release":
      case "revoke":
        return this.#leases.take(message);
      case "let go":
        this.#options.windows.letGo(message.window);
        return this.#way.post({ kind: "answer", id: message.id, value: undefined });
      case "end leases":
        return void this.#options
          .endLeases(message.truncation)
          .then(() => this.#way.post({ kind: "answer", id: message.id, value: undefined }));
    }
  }

  #settle(id: number, settle: (asked: WaitingCaller) => void): void {
    const asked = this.#asked.get(id);
    this.#asked.delete(id);
    if (asked !== undefined) settle(asked);
  }

  async #answer(question: LinkQuestion): Promise<void> {
    const { id, args, metadataEnd } = question;
    try {
      const call = CALL_LIST[question.call];
      assert(call !== undefined, "All reactors have the same calls", { number: question.call });
      const served = this.#options.served();
      assert(served !== undefined, "A reactor serves the others from the start");
      // Before the wait for metadata, in which the call may be cancelled.
      const full = call.carries === "signal" ? this.#withSignal(id, args) : args;
      // Awaiting without need would change the order of calls.
      const behind = served.metadata.until(metadataEnd);
      if (behind !== undefined) await behind;
      const value = await callOn(served, call, full);
      this.#way.post({ kind: "answer", id, value: this.#lent(call, value) });
    } catch (error) {
      this.#way.post({ kind: "failed", id, why: reason(error), isBug: error instanceof Bug });
    } finally {
      this.#cancels.delete(id);
    }
  }

  #withSignal(id: number, [calls, terms]: unknown[]): unknown[] {
    const cancel = new AbortController();
    this.#cancels.set(id, cancel);
    return [calls, { ...(terms as object), signal: cancel.signal }];
  }

  #lent({ carries }: ReactorCall, value: unknown): unknown {
    if (carries !== "leases") return value;
    return (value as Outcomes<FetchAnswer>).map((outcome) => this.#leases.lend(outcome));
  }
}

function causeOf({ why, isBug }: LinkFailure): Error {
  return isBug ? new Bug(why) : new Error(why);
}
