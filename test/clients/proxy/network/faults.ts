// Which connections suffer what. A seed names the choices, though not which client has which
// connection.

import type { Random } from "@odradek/base";
import type { FaultyProxy, ProxiedConnection } from "./faulty_proxy.ts";

const EVERY_MS = 1000;
/** The percentage of connections affected each second. */
const SHARES = { cut: 8, truncate: 8, delay: 12 } as const;
const DELAY_MS = { least: 50, most: 1500 } as const;
/** One delay in so many is longer than clients wait for an answer. */
const HANGS_ONE_IN = 10;
const HANG_MS = 7000;

export type ConnectionFault = keyof typeof SHARES;

/** What happens to each of so many connections. One of them is cut at least. */
export function strike(random: Random, count: number): (ConnectionFault | undefined)[] {
  const faults = Array.from({ length: count }, () => {
    let left = random.below(100);
    for (const [fault, share] of Object.entries(SHARES)) {
      if (left < share) return fault as ConnectionFault;
      left -= share;
    }
    return undefined;
  });
  if (count > 0 && !faults.includes("cut")) faults[random.below(count)] = "cut";
  return faults;
}

export class Faults {
  readonly #proxies: readonly FaultyProxy[];
  readonly #random: Random;
  #timer: NodeJS.Timeout | undefined;
  readonly counts = { cut: 0, truncate: 0, delay: 0 };

  constructor(proxies: readonly FaultyProxy[], random: Random) {
    this.#proxies = proxies;
    this.#random = random;
  }

  begin(): void {
    this.#timer = setInterval(() => this.#strike(), EVERY_MS);
  }

  end(): void {
    clearInterval(this.#timer);
    for (const { connections } of this.#proxies) for (const one of connections) one.spare();
  }

  #strike(): void {
    const connections = this.#proxies.flatMap((proxy) => proxy.connections);
    const faults = strike(this.#random, connections.length);
    for (const [i, connection] of connections.entries()) this.#apply(faults[i], connection);
  }

  #apply(fault: ConnectionFault | undefined, connection: ProxiedConnection): void {
    if (fault === undefined) return;
    const way = this.#random.below(2) === 0 ? connection.requests : connection.answers;
    // A connection on which nothing comes is not truncated.
    if (fault === "truncate") return way.truncate(() => this.counts.truncate++);
    this.counts[fault]++;
    if (fault === "cut") connection.cut();
    else way.delay(this.#delayMs());
  }

  #delayMs(): number {
    if (this.#random.below(HANGS_ONE_IN) === 0) return HANG_MS;
    return DELAY_MS.least + this.#random.below(DELAY_MS.most - DELAY_MS.least);
  }
}
