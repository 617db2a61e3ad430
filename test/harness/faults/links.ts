// Links between hosts that can be cut: a sender is told a hardware address for the other end that
// nobody has. What it sends is lost without a word, as by a broken cable, and what it receives
// arrives. A host is a network namespace, whoever made it (Linux).

import { execFile } from "node:child_process";
import { promisify } from "node:util";

const run = promisify(execFile);

/** The clients; hosts count from 1. */
export const CLIENTS = 0;
const NOBODY = "02:00:00:00:00:ff";

export interface Host {
  /** What a command is run by, to be run there. */
  readonly prefix: readonly string[];
  /** That others know it by. */
  readonly address: string;
  /** Through which it reaches them. */
  readonly device: string;
}

export class Links {
  readonly #hosts: ReadonlyMap<number, Host>;
  /** How many faults have cut it, by both ends. */
  readonly #cuts = new Map<string, number>();

  constructor(hosts: ReadonlyMap<number, Host>) {
    this.#hosts = hosts;
  }

  /** What a command is run by, to be run on that host. */
  prefix(host: number): readonly string[] {
    return this.#host(host).prefix;
  }

  /** What `from` sends to `to` is lost, until it is repaired as often as it was cut. */
  async cut(from: number, to: number): Promise<void> {
    if (this.#count(from, to, 1) > 1) return;
    const rule = ["neigh", "replace", this.#host(to).address, "lladdr", NOBODY];
    await this.#ip(from, [...rule, "nud", "permanent", "dev", this.#host(from).device]);
  }

  async repair(from: number, to: number): Promise<void> {
    if (this.#count(from, to, -1) > 0) return;
    const { address } = this.#host(to);
    await this.#ip(from, ["neigh", "del", address, "dev", this.#host(from).device]);
  }

  #count(from: number, to: number, change: 1 | -1): number {
    const link = `${from} to ${to}`;
    const count = (this.#cuts.get(link) ?? 0) + change;
    this.#cuts.set(link, count);
    return count;
  }

  async #ip(host: number, args: readonly string[]): Promise<void> {
    const [command = "ip", ...rest] = [...this.prefix(host), "ip", ...args];
    await run(command, rest);
  }

  #host(id: number): Host {
    const host = this.#hosts.get(id);
    if (host === undefined) throw new Error(`There is no host ${id}`);
    return host;
  }
}
