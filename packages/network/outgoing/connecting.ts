// How long an attempt to connect may take. Where packets are dropped the system itself goes on for
// minutes, with ever longer pauses, and to an address that the host may not have any more: each
// attempt looks the name up anew.

import {
  type Address,
  addressText,
  type Clock,
  type Random,
  type Socket,
  type Transport,
  Unreached,
} from "@odradek/base";
import { exponentialBackoff, withJitter } from "@odradek/base/async/backoff";

export interface SetupLimits {
  /** `socket.connection.setup.timeout.ms`: the timeout of the first attempt. */
  readonly firstMs: number;
  /** `socket.connection.setup.timeout.max.ms`: the limit for consecutive failed attempts. */
  readonly mostMs: number;
}

export interface LimitedOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly limits: SetupLimits;
}

/** Wraps a transport with a connection setup timeout for each address. */
export function limitedTransport(
  transport: Pick<Transport, "connect">,
  options: LimitedOptions,
): Pick<Transport, "connect"> {
  const { clock, random, limits } = options;
  /** In a row, by address. */
  const failures = new Map<string, number>();
  return {
    async connect(address, signal) {
      const key = addressText(address);
      const before = failures.get(key) ?? 0;
      const timeoutMs = setupTimeoutMs(before, limits, random);
      try {
        const socket = await connectWithin(timeoutMs, { transport, clock, address, signal });
        failures.delete(key);
        return socket;
      } catch (error) {
        // Those that were under way together have failed once.
        if (signal?.aborted !== true) failures.set(key, before + 1);
        throw error;
      }
    },
  };
}

/** Doubles with each failure, with 20% jitter so that clients do not retry at the same time. */
export function setupTimeoutMs(
  failures: number,
  { firstMs, mostMs }: SetupLimits,
  random: Random,
): number {
  if (mostMs <= firstMs) return firstMs;
  return Math.min(mostMs, withJitter(exponentialBackoff(failures, firstMs, mostMs), random));
}

export interface Attempt {
  readonly transport: Pick<Transport, "connect">;
  readonly clock: Clock;
  readonly address: Address;
  readonly signal?: AbortSignal | undefined;
}

/** Throws Fault "network" if the connection is not established in time. */
export async function connectWithin(
  timeoutMs: number,
  { transport, clock, address, signal }: Attempt,
): Promise<Socket> {
  const attempt = new AbortController();
  const giveUp = (): void => attempt.abort(signal?.reason);
  signal?.addEventListener("abort", giveUp, { once: true });
  if (signal?.aborted === true) giveUp();
  let isLate = false;
  const timer = clock.schedule(timeoutMs, () => {
    isLate = true;
    giveUp();
  });
  try {
    return await transport.connect(address, attempt.signal);
  } catch (error) {
    if (!isLate) throw error;
    const text = `no response within ${Math.round(timeoutMs)} ms`;
    throw new Unreached(address, "no answer", { text });
  } finally {
    timer.cancel();
    signal?.removeEventListener("abort", giveUp);
  }
}
