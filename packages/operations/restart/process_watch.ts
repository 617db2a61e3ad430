// Detects that a node's process has exited. A restart closes an open connection, but so does a load
// balancer, so the watch reconnects and compares the start time of the process. Kafka reports none:
// there, an exit is a closed connection together with a period in which the node does not respond.

import { type Address, sleep } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { readReport } from "@odradek/client/admin/report";
import type { Link, LinkOptions } from "@odradek/client/cluster/link";
import { BrokerRefused } from "@odradek/client/refused";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import { openOwnLink, RESPONSE_TIMEOUT_MS, unlessFailed } from "../snapshot/reachability.ts";

/** Requests keep the connection from being idle, and detect a host that has lost power. */
const PING_MS = 250;
const NO_REPORT = ["UNSUPPORTED_VERSION", "CLUSTER_AUTHORIZATION_FAILED"];

type Connect = () => Promise<Link>;

export class ProcessWatch implements Disposable {
  readonly #connect: Connect;
  /** Epoch ms; null if the node does not report it. */
  readonly #startedMs: number | null;
  readonly #disposed = new AbortController();
  #link: Link;
  #hasExited = false;
  #failure: unknown;

  private constructor(connect: Connect, link: Link, startedMs: number | null) {
    this.#connect = connect;
    this.#link = link;
    this.#startedMs = startedMs;
    this.#watch().catch((error: unknown) => {
      this.#link.close();
      this.#failure = error;
    });
  }

  /** Throws Fault or BrokerRefused if the node cannot be reached. */
  static async open(
    cluster: Cluster,
    address: Address,
    expected: LinkOptions["expected"],
  ): Promise<ProcessWatch> {
    const connect = () => openOwnLink(cluster, address, { expected });
    const startedMs = await readStartTime(connect);
    return new ProcessWatch(connect, await connect(), startedMs);
  }

  get hasExited(): boolean {
    if (this.#failure !== undefined) throw this.#failure;
    return this.#hasExited;
  }

  get isConnected(): boolean {
    return this.#link.isOpen;
  }

  [Symbol.dispose](): void {
    this.#disposed.abort();
    this.#link.close();
  }

  async #watch(): Promise<void> {
    const { clock } = this.#link;
    const { signal } = this.#disposed;
    while (!this.#hasExited) {
      await sleep(clock, PING_MS, signal);
      const sentMs = clock.monotonic();
      if (await this.#ping().catch(unlessFailed)) continue;
      signal.throwIfAborted();
      const wasSilent = clock.monotonic() - sentMs >= RESPONSE_TIMEOUT_MS;
      this.#link.close();
      const current = await this.#reconnect().catch(unlessFailed);
      if (current === undefined) this.#link.close();
      this.#hasExited =
        this.#startedMs === null
          ? current !== null || wasSilent
          : current !== undefined && current !== this.#startedMs;
    }
    this.#link.close();
  }

  async #ping(): Promise<boolean> {
    if (this.#link.isOpen) await this.#link.ask(ApiVersions, {}, { versionMax: 0 });
    return this.#link.isOpen;
  }

  /** Connects before it reads the start time, so that no restart can fall between the two. */
  async #reconnect(): Promise<number | null> {
    this.#link = await this.#connect();
    // A reset during the request looks like a node without reports, so that result is confirmed.
    return (await readStartTime(this.#connect)) ?? (await readStartTime(this.#connect));
  }
}

/** Uses its own connection, because Kafka closes one that carries an unknown request. */
async function readStartTime(connect: Connect): Promise<number | null> {
  const link = await connect();
  try {
    let startedMs: number | null = null;
    for await (const { name, bytes } of readReport(link, "runtime")) {
      if (name !== "runtime.json") continue;
      startedMs = JSON.parse(new TextDecoder().decode(bytes)).startedMs ?? null;
    }
    return startedMs;
  } catch (error) {
    if (error instanceof BrokerRefused && NO_REPORT.includes(error.error)) return null;
    throw error;
  } finally {
    link.close();
  }
}
