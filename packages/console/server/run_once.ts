// Runs a change once, however often the browser sends it. The browser repeats a request whose
// response it has not received, with the same Idempotency-Key, and gets the first result.

import { createHash } from "node:crypto";
import type { Clock } from "@odradek/base";
import { HttpError } from "@odradek/http";

export interface ChangeRequest {
  readonly user: string;
  readonly key: string;
  /** The route and its input. A key must not be reused for another content. */
  readonly content: unknown;
  /** The time since the browser first sent the request; 0 for the first attempt. */
  readonly ageMs: number;
  /** Aborts when the browser has gone. */
  readonly signal: AbortSignal;
}

interface Attempt {
  readonly digest: string;
  readonly result: Promise<unknown>;
  /** Monotonic ms. */
  readonly startedAtMs: number;
}

const ATTEMPTS_MAX = 10_000;
const FORGOTTEN =
  "The first attempt may have run, but this node has restarted or does not have its result. " +
  "Check the cluster before you confirm again";

export class RunOnce {
  readonly #clock: Clock;
  /** The oldest attempt comes first. */
  readonly #attempts = new Map<string, Attempt>();
  /** Monotonic ms. Every later attempt that may have changed something is in `#attempts`. */
  #completeSinceMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#completeSinceMs = clock.monotonic();
  }

  /** Throws HttpError 409 if it is unknown whether an earlier attempt has run. */
  async run(request: ChangeRequest, change: () => Promise<unknown>): Promise<unknown> {
    const { user, key, content, ageMs, signal } = request;
    const [id, digest] = [digestOf([user, key]), digestOf(content)];
    for (let earlier = this.#attempts.get(id); earlier; earlier = this.#attempts.get(id)) {
      if (earlier.digest !== digest) {
        throw new HttpError(422, "This Idempotency-Key belongs to another request");
      }
      await Promise.allSettled([earlier.result]);
      if (this.#attempts.get(id) === earlier) return await earlier.result;
    }
    const startedAtMs = this.#clock.monotonic();
    const isForgotten = ageMs > 0 && startedAtMs - ageMs < this.#completeSinceMs;
    if (isForgotten) throw new HttpError(409, FORGOTTEN);
    const result = change().catch((error: unknown) => {
      // A request that was rejected, or abandoned before it was sent, has changed nothing.
      const isRejected = error instanceof HttpError && error.status < 500;
      if (isRejected || (signal.aborted && error === signal.reason)) this.#attempts.delete(id);
      throw error;
    });
    this.#attempts.set(id, { digest, result, startedAtMs });
    for (const [oldId, oldest] of this.#attempts) {
      if (this.#attempts.size <= ATTEMPTS_MAX) break;
      this.#attempts.delete(oldId);
      this.#completeSinceMs = oldest.startedAtMs + 1;
    }
    return await result;
  }
}

function digestOf(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("base64url");
}
