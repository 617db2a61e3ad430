// Callers that wait for a reply, by number. The reply may come from a later decision than their
// own: a member that joins waits for the whole rebalance.

import type { Refusal } from "@odradek/protocol/refusal";
import type { Reply } from "../fold.ts";

/** The number of a command that nobody waits for. */
export const NOBODY = 0;

export class WaitingCalls<Body> {
  readonly #waiting = new Map<number, PromiseWithResolvers<Body>>();
  #nextCall = NOBODY + 1;

  /** Calls `decide` with a new number, and resolves with the reply to it. Rejects as it throws. */
  wait(decide: (call: number) => void): Promise<Body> {
    const call = this.#nextCall++;
    const waiting = Promise.withResolvers<Body>();
    this.#waiting.set(call, waiting);
    try {
      decide(call);
    } catch (error) {
      this.#waiting.delete(call);
      waiting.reject(error);
    }
    return waiting.promise;
  }

  reply(replies: readonly Reply<Body>[]): void {
    for (const { call, body } of replies) {
      this.#waiting.get(call)?.resolve(body);
      this.#waiting.delete(call);
    }
  }

  refuse(calls: readonly number[], refusal: unknown): void {
    for (const call of calls) {
      this.#waiting.get(call)?.reject(refusal);
      this.#waiting.delete(call);
    }
  }

  refuseAll(refusal: Refusal): void {
    this.refuse([...this.#waiting.keys()], refusal);
  }
}
