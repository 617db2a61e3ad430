// Finds the broker that coordinates a group or a transactional id, and finds it again when the
// coordinator has moved or does not answer.

import type { Clock } from "@odradek/base";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import type { AnyApi, Response } from "@odradek/protocol/schema/mod";
import type { CallOptions, Connections } from "./connections.ts";
import { BrokerRefused, throwIfRefused } from "../refused.ts";
import type { DraftFor, Link, LinkAskOptions } from "./link.ts";
import type { Lane } from "./links.ts";

/** What a coordinator keeps, with its `key_type` in FindCoordinator. */
const KEY_TYPES = { group: 0, transaction: 1, share: 2 } as const;

export interface CoordinatorOptions {
  /** Default: "group". */
  readonly of?: keyof typeof KEY_TYPES;
  /** Members have a lane of their own, since their requests wait long. */
  readonly lane?: Lane;
}

/** The first version with several keys (KIP-699). */
const KEYS_SINCE = 4;

export class Coordinator {
  /** The group's id, or the transactional id. */
  readonly key: string;
  readonly #cluster: Connections;
  readonly #keyType: number;
  readonly #lane: Lane;
  #node: number | undefined;

  constructor(
    cluster: Connections,
    key: string,
    { of = "group", lane = "requests" }: CoordinatorOptions = {},
  ) {
    this.#cluster = cluster;
    this.key = key;
    this.#keyType = KEY_TYPES[of];
    this.#lane = lane;
  }

  get clock(): Clock {
    return this.#cluster.clock;
  }

  /** The broker's id. Throws Fault "network", and BrokerRefused if there is no coordinator. */
  async node(): Promise<number> {
    this.#node ??= await this.#find();
    return this.#node;
  }

  /** An open connection to the coordinator. Throws as `node`. */
  async link(): Promise<Link> {
    const node = await this.node();
    try {
      return await this.#cluster.link({ node, lane: this.#lane });
    } catch (error) {
      this.note(error);
      throw error;
    }
  }

  /** Sends one request. Throws as `node`; error codes within the answer are left to the caller. */
  async ask<A extends AnyApi>(
    api: A,
    draft: DraftFor<A>,
    options?: LinkAskOptions,
  ): Promise<Response<A>> {
    const link = await this.link();
    try {
      return await link.ask(api, draft, options);
    } catch (error) {
      this.note(error);
      throw error;
    }
  }

  /**
   * Repeats `attempt` while it fails with a retriable error, as `Connections.persist`. `leftMs`:
   * the time that is left for all tries.
   */
  persist<T>(attempt: (leftMs: number) => Promise<T>, options: CallOptions = {}): Promise<T> {
    const { clock, settings } = this.#cluster;
    const untilMs = clock.monotonic() + (options.timeoutMs ?? settings.callTimeoutMs);
    return this.#cluster.persist(async () => {
      try {
        return await attempt(untilMs - clock.monotonic());
      } catch (error) {
        this.note(error);
        throw error;
      }
    }, options);
  }

  /** Looks the coordinator up again, and returns whether it is another broker. */
  async hasMoved(): Promise<boolean> {
    const before = this.#node;
    // If the lookup fails, the caller reports its original error.
    this.#node = await this.#find().catch(() => before);
    return this.#node !== before;
  }

  /** Uses this broker from now on, because it has just committed a write for the key. */
  confirm(node: number): void {
    this.#node = node;
  }

  /** Forgets the coordinator if the error may mean that it is another one. */
  note(error: unknown): void {
    const isStill =
      error instanceof BrokerRefused &&
      error.error !== "NOT_COORDINATOR" &&
      error.error !== "COORDINATOR_NOT_AVAILABLE";
    if (!isStill) this.#node = undefined;
  }

  async #find(): Promise<number> {
    const { key } = this;
    const keyType = this.#keyType;
    const answer = await this.#cluster.ask("any", FindCoordinator, (version) => ({
      ...(version < KEYS_SINCE ? { key } : { coordinatorKeys: [key] }),
      ...(version < 1 ? {} : { keyType }),
    }));
    const { errorCode, errorMessage, nodeId } = answer.coordinators[0] ?? answer;
    throwIfRefused(errorCode, errorMessage);
    return nodeId;
  }
}
