// Repeats what fails, as the option `retry` says.

import { type Clock, type Random, sleep } from "@odradek/base";
import { type KafkaJSError, KafkaJSNumberOfRetriesExceeded } from "../errors/errors.ts";
import { isForeign, kafkajsErrorOf } from "../errors/kafkajs_error_of.ts";
import type { RetryOptions } from "../types/kafka.ts";

export type RetryTerms = RetryOptions & Required<Omit<RetryOptions, "restartOnFailure">>;

const DEFAULTS = {
  maxRetryTime: 30_000,
  initialRetryTime: 300,
  factor: 0.2,
  multiplier: 2,
  retries: 5,
};
/** In tests, as kafkajs has them: what fails there mostly passes soon. */
const IN_TESTS = {
  maxRetryTime: 1000,
  initialRetryTime: 50,
  factor: 0.02,
  multiplier: 1.5,
  retries: 15,
};

/** Later options go first. */
export function retryTerms(...options: readonly (RetryOptions | undefined)[]): RetryTerms {
  const defaults = process.env["NODE_ENV"] === "test" ? IN_TESTS : DEFAULTS;
  return Object.assign({ ...defaults }, ...options);
}

/** The client counts time where kafkajs counts tries: it tries at least so long, if at all. */
const RETRY_MS_MIN = 500;

/** All pauses between the tries, in ms. */
export function retryTimeMs(terms: RetryTerms): number {
  const { retries, initialRetryTime, multiplier, maxRetryTime } = terms;
  if (retries === 0) return 0;
  let sum = 0;
  let pause = initialRetryTime;
  for (let i = 0; i < Math.min(retries, 100); i++) {
    sum += pause;
    pause = Math.min(pause * multiplier, maxRetryTime);
  }
  const rest = Math.max(0, retries - 100) * pause;
  return Math.max(RETRY_MS_MIN, sum + rest);
}

/**
 * What a call rejects with that the client itself has repeated, for `retryTimeMs`. What a function
 * of the program throws, such as a partitioner, stays as it is: it is not called again.
 */
export function afterRetries(thrown: unknown, terms: RetryTerms): unknown {
  if (isForeign(thrown)) return thrown;
  const error = kafkajsErrorOf(thrown);
  if (!isRetriable(error)) return error;
  const { retries: retryCount, maxRetryTime, initialRetryTime, multiplier } = terms;
  const retryTime = Math.min(initialRetryTime * multiplier ** retryCount, maxRetryTime);
  return new KafkaJSNumberOfRetriesExceeded(error, { retryCount, retryTime });
}

export interface RetryPorts {
  readonly clock: Clock;
  readonly random: Random;
}

/** `retryCount`: 0 for the first try. `retryTime`: the pause if it fails, in ms. */
export type RetriedAction<T> = (retryCount: number, retryTime: number) => T | Promise<T>;

/** A pause that is longer or shorter by up to `factor`, so that clients do not all try at once. */
export function varied(ms: number, { factor }: RetryTerms, random: Random): number {
  return Math.ceil(ms * (1 - factor + (factor * random.below(2001)) / 1000));
}

const BUGS = ["RangeError", "ReferenceError", "SyntaxError", "TypeError"];

/** Whether another try may help. Errors of the program itself do not pass. */
export function isRetriable(error: unknown): boolean {
  return (error as Partial<KafkaJSError>)?.retriable !== false && !isBug(error);
}

export function isBug(error: unknown): boolean {
  return error instanceof Error && BUGS.includes(error.name);
}

/**
 * Settles as the first try that succeeds, or that fails permanently. Rejects with errors of
 * kafkajs: KafkaJSNumberOfRetriesExceeded after the last try. What the program itself throws stays
 * as it is.
 */
export async function retrying<T>(
  terms: RetryTerms,
  { clock, random }: RetryPorts,
  attempt: RetriedAction<T>,
): Promise<T> {
  const { retries, multiplier, maxRetryTime, initialRetryTime } = terms;
  let retryTime = varied(initialRetryTime, terms, random);
  for (let retryCount = 0; ; retryCount++) {
    try {
      return await attempt(retryCount, retryTime);
    } catch (thrown) {
      if (isBug(thrown)) throw thrown;
      const error = kafkajsErrorOf(thrown);
      if (!isRetriable(error)) throw error;
      if (retryCount >= retries) {
        throw new KafkaJSNumberOfRetriesExceeded(error, { retryCount, retryTime });
      }
      await sleep(clock, retryTime);
      retryTime = Math.min(varied(retryTime, terms, random) * multiplier, maxRetryTime);
    }
  }
}
