// Counts how often something has failed at the same place, and says how long to wait before the
// next try. What goes on in between begins anew.

import type { Random } from "@odradek/base";
import { BrokerRefused } from "@odradek/client/internal";
import { isRetriable, type RetryTerms, varied } from "../connection/retrying.ts";
import {
  type KafkaJSError,
  KafkaJSNonRetriableError,
  KafkaJSNumberOfRetriesExceeded,
} from "../errors/errors.ts";
import { kafkajsErrorOf } from "../errors/kafkajs_error_of.ts";

interface Failures {
  readonly at: number;
  readonly count: number;
  readonly retryTime: number;
}

export class Tries {
  readonly #terms: RetryTerms;
  readonly #random: Random;
  readonly #failures = new Map<string, Failures>();

  constructor(terms: RetryTerms, random: Random) {
    this.#terms = terms;
    this.#random = random;
  }

  /**
   * The pause after an error, in ms. Throws what ends the consumer: KafkaJSNumberOfRetriesExceeded
   * after too many errors, KafkaJSNonRetriableError if no other try would help. `of`: what has
   * failed; `at`: how far that was.
   */
  pauseAfter(thrown: unknown, of: string, at: number): number {
    if (thrown instanceof KafkaJSNumberOfRetriesExceeded) throw thrown;
    const error = isDenied(thrown) ? kafkajsErrorOf(thrown) : errorOf(thrown);
    if (!isRetriable(error)) {
      throw new KafkaJSNonRetriableError(error, { cause: error.cause ?? error });
    }
    const { retries, initialRetryTime, multiplier, maxRetryTime } = this.#terms;
    const last = this.#failures.get(of);
    const count = last?.at === at ? last.count + 1 : 0;
    const retryTime =
      count === 0 || last === undefined
        ? this.#about(initialRetryTime)
        : Math.min(this.#about(last.retryTime) * multiplier, maxRetryTime);
    this.#failures.set(of, { at, count, retryTime });
    if (count < retries) return retryTime;
    throw new KafkaJSNumberOfRetriesExceeded(error, { retryCount: count, retryTime });
  }

  #about(ms: number): number {
    return varied(ms, this.#terms, this.#random);
  }
}

/** Whether the client is not allowed what it needs. Programs want to hear of that at once. */
function isDenied(error: unknown): boolean {
  return error instanceof BrokerRefused && error.error.endsWith("AUTHORIZATION_FAILED");
}

/** Programs may throw anything. */
export function errorOf(thrown: unknown): Error {
  const hasMessage = typeof (thrown as Partial<Error> | undefined)?.message === "string";
  return hasMessage ? (thrown as Error) : new Error(String(thrown));
}

/** Whether a consumer that has crashed can go on later. */
export function mayRestartAfter(error: Error): boolean {
  if (error instanceof KafkaJSNumberOfRetriesExceeded) return true;
  let first: Error = error;
  while (first.cause) first = first.cause as Error;
  return (first as Partial<KafkaJSError>).retriable === true;
}
