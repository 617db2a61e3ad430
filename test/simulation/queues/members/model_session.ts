// The share session of a model member with one broker. It varies the acquire mode, the limits and
// how acknowledgements are sent, and sometimes replaces its connection.

import { idKeyOf, type PartitionRef, type Random } from "@odradek/base";
import type { Peer } from "@odradek/network/peer";
import { ShareAcknowledge } from "@odradek/protocol/messages/share_acknowledge";
import { ShareFetch } from "@odradek/protocol/messages/share_fetch";
import { between, oneOf } from "../../workload/chances.ts";
import { connect, send } from "../clients.ts";
import { HeldRecords, type PartitionAcknowledgements, RENEW } from "./held_records.ts";
import type { MemberOptions } from "./member.ts";

export interface SessionOwner {
  readonly state: "running" | "leaving" | "killed";
  /** The assigned partitions that the member believes this node to lead. */
  partitionsAt(node: number): readonly PartitionRef[];
  /** Looks up the leaders again. */
  refresh(): void;
}

const VERSION = 2;
const CLOSE_EPOCH = -1;
const RETRY_MS = 300;
/** Shorter and longer than the time for which a broker retries a state write. */
const TIMEOUTS_MS = [5000, 30_000];
const WAIT_MS_MAX = 1500;
/** One request in so many is followed by a new connection. */
const RECONNECT_ONE_IN = 60;

export class ModelSession {
  readonly #options: MemberOptions;
  readonly #owner: SessionOwner;
  readonly #node: number;
  readonly #random: Random;
  readonly #held: HeldRecords;
  readonly #acquireMode: number;
  readonly #timeoutMs: number;
  #peer: Peer | undefined;
  /** The connection before `#peer`, which stays open until the new session exists. */
  #replaced: Peer | undefined;
  #epoch = 0;
  #partitions = new Map<string, PartitionRef>();

  constructor(options: MemberOptions, owner: SessionOwner, node: number) {
    this.#options = options;
    this.#owner = owner;
    this.#node = node;
    this.#random = options.model.world.chance();
    this.#held = new HeldRecords(options, this.#random);
    this.#acquireMode = this.#random.below(2);
    const timeoutMs = oneOf(this.#random, TIMEOUTS_MS);
    // Only a member that waits long enough sees a state write fail.
    this.#timeoutMs = options.model.plan.beginsWithOutage ? Math.max(...TIMEOUTS_MS) : timeoutMs;
  }

  async run(): Promise<void> {
    while (this.#owner.state === "running") {
      if (await this.#step()) continue;
      await this.#options.model.sleep(RETRY_MS);
    }
    if (this.#owner.state === "leaving" && this.#peer !== undefined && this.#epoch > 0) {
      this.#epoch = CLOSE_EPOCH;
      await this.#acknowledge(this.#peer, this.#held.takeDue());
    }
    this.#peer?.destroy();
    this.#replaced?.destroy();
  }

  /** Sends one request. Returns whether the next may follow at once. */
  async #step(): Promise<boolean> {
    const { model, name } = this.#options;
    const assigned = this.#owner.partitionsAt(this.#node);
    const isIdle = this.#partitions.size === 0 && this.#held.nextMs > model.now;
    if (assigned.length === 0 && isIdle) return false;
    this.#peer ??= await connect(model, name, this.#node);
    const peer = this.#peer;
    if (peer === undefined || this.#owner.state !== "running") return this.#failed();
    const due = this.#epoch === 0 ? [] : this.#held.takeDue();
    const isSeparate = due.length > 0 && this.#random.below(2) === 0;
    const isOk = await (isSeparate ? this.#acknowledge(peer, due) : this.#fetch(peer, due));
    this.#replaced?.destroy();
    this.#replaced = undefined;
    if (isOk && model.hasFaults && this.#random.below(RECONNECT_ONE_IN) === 0) this.#reconnect();
    return isOk;
  }

  /** Keeps the held records, whether or not their locks survive. */
  #reconnect(): void {
    const { model, name } = this.#options;
    model.note(name, "sessions replaced", `at node ${this.#node}`);
    if (this.#random.below(2) === 0) this.#replaced = this.#peer;
    else this.#peer?.destroy();
    this.#peer = undefined;
    this.#epoch = 0;
  }

  async #acknowledge(peer: Peer, due: readonly PartitionAcknowledgements[]): Promise<boolean> {
    const body = { ...this.#header(due), topics: topicsOf(due) };
    const response = await send(
      peer,
      { api: ShareAcknowledge, version: VERSION, body },
      this.#timeoutMs,
    );
    if (response?.errorCode !== 0) return this.#failed();
    this.#epoch++;
    return true;
  }

  async #fetch(peer: Peer, due: readonly PartitionAcknowledgements[]): Promise<boolean> {
    const header = this.#header(due);
    const before = this.#epoch === 0 ? new Map<string, PartitionRef>() : this.#partitions;
    // A partition that is listed only for its acknowledgements joins the session too.
    const wanted = [...this.#owner.partitionsAt(this.#node), ...due];
    const after = new Map(wanted.map((ref) => [idKeyOf(ref), ref]));
    const added = [...after].filter(([key, ref]) => !before.has(key) && !("batches" in ref));
    const forgotten = [...before].filter(([key]) => !after.has(key)).map(([, ref]) => ref);
    this.#partitions = after;
    const body = {
      ...header,
      ...(header.isRenewAck ? RENEWAL_LIMITS : this.#limits()),
      topics: topicsOf([...due, ...added.map(([, ref]) => ({ ...ref, batches: [] }))]),
      forgottenTopicsData: [...Map.groupBy(forgotten, ({ topicId }) => topicId)].map(
        ([topicId, refs]) => ({ topicId, partitions: refs.map(({ partition }) => partition) }),
      ),
    };
    const response = await send(peer, { api: ShareFetch, version: VERSION, body }, this.#timeoutMs);
    if (response?.errorCode !== 0) return this.#failed();
    this.#epoch++;
    let isOk = true;
    for (const { topicId, partitions } of response.responses) {
      for (const result of partitions) {
        this.#held.add({ topicId, partition: result.partitionIndex }, result);
        isOk &&= result.errorCode === 0;
      }
    }
    if (!isOk) this.#owner.refresh();
    return isOk;
  }

  #header(due: readonly PartitionAcknowledgements[]) {
    const { group, name } = this.#options;
    const isRenewAck = due.some(({ batches }) =>
      batches.some(({ acknowledgeTypes }) => acknowledgeTypes.includes(RENEW)),
    );
    return { groupId: group.id, memberId: name, shareSessionEpoch: this.#epoch, isRenewAck };
  }

  #limits() {
    const random = this.#random;
    const untilDueMs = Math.ceil(this.#held.nextMs - this.#options.model.now);
    return {
      maxWaitMs: Math.min(WAIT_MS_MAX, Math.max(untilDueMs, between(random, 0, 200))),
      minBytes: oneOf(random, [1, 1, 1, 400]),
      maxBytes: oneOf(random, [1, 600, 1 << 20, 1 << 20]),
      maxRecords: oneOf(random, [1, 3, 10, 40, 500]),
      batchSize: oneOf(random, [1, 5, 500]),
      shareAcquireMode: this.#acquireMode,
    };
  }

  #failed(): false {
    this.#peer?.destroy();
    this.#peer = undefined;
    this.#epoch = 0;
    this.#partitions.clear();
    if (this.#random.below(2) === 0) this.#held.clear();
    this.#owner.refresh();
    return false;
  }
}

const RENEWAL_LIMITS = { maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0, batchSize: 0 };

function topicsOf(listed: readonly PartitionAcknowledgements[]) {
  return [...Map.groupBy(listed, ({ topicId }) => topicId)].map(([topicId, partitions]) => ({
    topicId,
    partitions: partitions.map(({ partition, batches }) => ({
      partitionIndex: partition,
      acknowledgementBatches: batches,
    })),
  }));
}
