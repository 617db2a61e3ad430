// Detects that a node's process has exited. Kafka's APIs expose no process id or broker epoch, and
// a fast restart can fall between two polls. An open connection cannot survive one.

import { type Address, sleep } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { Link, type LinkOptions } from "@odradek/client/cluster/link";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";

/** Requests keep the connection from being idle, and detect a host that has lost power. */
const PING_MS = 250;

export class ProcessWatch implements Disposable {
  readonly #link: Link;
  readonly #disposed = new AbortController();
  #hasExited = false;

  private constructor(link: Link) {
    this.#link = link;
    this.#ping().catch(() => {
      this.#hasExited = true;
    });
  }

  /** Throws Fault or BrokerRefused if the node cannot be reached. */
  static async open(
    { route, clock, settings }: Cluster,
    address: Address,
    expected: LinkOptions["expected"],
  ): Promise<ProcessWatch> {
    const { clientId, connectTimeoutMs, requestTimeoutMs } = settings;
    const options = { ...route, clock, clientId, expected, connectTimeoutMs, requestTimeoutMs };
    return new ProcessWatch(await Link.open(address, options));
  }

  get hasExited(): boolean {
    return this.#hasExited;
  }

  [Symbol.dispose](): void {
    this.#disposed.abort();
    this.#link.close();
  }

  async #ping(): Promise<never> {
    for (;;) {
      await sleep(this.#link.clock, PING_MS, this.#disposed.signal);
      await this.#link.ask(ApiVersions, {}, { versionMax: 0 });
    }
  }
}
