// The share partitions of one reactor on a simulated disk and clock, with members that send real
// ShareFetch and ShareAcknowledge requests to them.

import { EMPTY_IMAGE, SHARE_VERSION } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { allowAll, type ConnectionFacts } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { ShareAcknowledge } from "@odradek/protocol/messages/share_acknowledge";
import { ShareFetch } from "@odradek/protocol/messages/share_fetch";
import type { BatchOptions, RecordDraft } from "@odradek/protocol/records/builder";
import type { RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { type ShareGroupConfig, shareGroupConfig } from "../../groups/share/config.ts";
import { ShareCounts } from "../../features/share/partitions/context.ts";
import { SharePartitions } from "../../features/share/partitions/share_partitions.ts";
import { shareAcknowledgeEndpoint } from "../../requests/share_acknowledge.ts";
import { shareFetchEndpoint } from "../../requests/share_fetch.ts";
import type { ShareServices } from "../../requests/share_requests.ts";
import { ShareSessions } from "../../features/share/share_sessions.ts";
import type { DeadLetterRange } from "../../features/share/dead_letters.ts";
import { clusterImage, type PartitionSketch, testTopic, testUuid } from "../images.ts";
import { type OwnedDraft, ownedPartitions, type ServiceBench } from "../owned.ts";
import { ask } from "../requests.ts";
import { appendTo, batchOf } from "../world.ts";
import { MemoryStateStore } from "./state_store.ts";

export const TOPIC_ID = testUuid(1);
export const GROUP_ID = "workers";
export const FIRST_PARTITION = { groupId: GROUP_ID, topicId: TOPIC_ID, partition: 0 };

export interface PendingDeadLetters extends DeadLetterRange {
  finish(): void;
}

export class ShareBench {
  readonly owned: ServiceBench;
  readonly store = new MemoryStateStore();
  readonly shares: SharePartitions;
  readonly sessions: ShareSessions;
  readonly deadLetters: PendingDeadLetters[] = [];
  readonly warnings: string[] = [];
  /** The offsets that were reported to the scrubber. */
  readonly damaged: number[] = [];
  /** A test may replace its fields. */
  readonly services: { -readonly [Key in keyof ShareServices]: ShareServices[Key] };
  config: ShareGroupConfig;
  sessionsMax = 2000;
  #image = EMPTY_IMAGE;
  #connections = 0;

  constructor(settings: Partial<ShareGroupConfig>, draft: OwnedDraft = {}) {
    const config = configOf({});
    this.config = { ...shareGroupConfig(config, EMPTY_IMAGE, GROUP_ID), ...settings };
    this.owned = ownedPartitions(draft);
    const { clock } = this.owned.world;
    const write = (range: DeadLetterRange): Promise<boolean> =>
      new Promise((resolve) => this.deadLetters.push({ ...range, finish: () => resolve(true) }));
    this.shares = new SharePartitions(this.owned.partitions, {
      clock,
      stateClient: this.store,
      deadLetters: { write, checkTopic: () => undefined },
      configOf: () => this.config,
      supportsDeadLetters: () => true,
      damaged: (_, offset) => void this.damaged.push(offset),
      counts: new ShareCounts(),
      log: { warn: (_, line) => this.warnings.push(line) },
    });
    this.sessions = new ShareSessions({
      reactor: 0,
      all: () => this.sessions,
      shares: () => this.shares,
      sessionsMax: () => this.sessionsMax,
    });
    const { shares, sessions: shareSessions } = this;
    const image = () => this.#image;
    this.services = { image, config, shares, shareSessions, hooks: allowAll, clock };
  }

  /** Creates topic `t`, whose partitions the group has initialized at offset 0. */
  static async open(settings: Partial<ShareGroupConfig> = {}, partitions = 1): Promise<ShareBench> {
    const bench = new ShareBench(settings);
    await bench.follow(...Array.from({ length: partitions }, () => ({})));
    for (let partition = 0; partition < partitions; partition++) {
      bench.store.initialize({ ...FIRST_PARTITION, partition });
    }
    return bench;
  }

  /** Applies new metadata of the topic's partitions. */
  async follow(...partitions: PartitionSketch[]): Promise<void> {
    const draft = { topics: [testTopic(...partitions)], brokers: [{ id: 1 }, { id: 2 }] };
    this.#image = { ...clusterImage(draft), features: new Map([[SHARE_VERSION, 2]]) };
    await this.owned.apply(draft);
    for (const index of partitions.keys()) {
      const replica = this.owned.partitions.get(TOPIC_ID, index);
      if (replica !== undefined) this.shares.roleChanged(replica);
    }
  }

  /** Appends one batch: of these records, or of so many without keys. */
  async produce(
    records: number | readonly RecordDraft[],
    { partition = 0, ...options }: BatchOptions & { readonly partition?: number } = {},
  ): Promise<void> {
    const values = typeof records === "number" ? Array<string>(records).fill("value") : records;
    await this.settle(appendTo(this.owned.find(TOPIC_ID, partition), batchOf(values, options), 1));
  }

  /** A member on a new connection. */
  member(memberId: string, partitions: readonly number[] = [0]): BenchMember {
    return new BenchMember(this, { memberId, partitions, connectionId: ++this.#connections });
  }

  get nowMs(): number {
    return this.owned.world.clock.monotonic();
  }

  async pass(ms: number): Promise<void> {
    await this.owned.world.clock.runUntil(this.nowMs + ms);
  }

  settle<T>(promise: Promise<T> | T): Promise<T> {
    return this.owned.world.settle(promise);
  }
}

const TYPES = ["gap", "accept", "release", "reject", "renew"];

export type FetchDraft = Partial<RequestDraft<typeof ShareFetch>> & {
  /** Acknowledgements for the member's first partition, such as "accept 0-4, release 5". */
  readonly acks?: string;
};

interface MemberOptions {
  readonly memberId: string;
  readonly partitions: readonly number[];
  readonly connectionId: number;
}

export class BenchMember {
  epoch = 0;
  readonly #bench: ShareBench;
  readonly #options: MemberOptions;
  readonly #ending = new AbortController();

  constructor(bench: ShareBench, options: MemberOptions) {
    this.#bench = bench;
    this.#options = options;
  }

  /** Sends a ShareFetch, without letting time pass. */
  async send({ acks, ...draft }: FetchDraft = {}): Promise<Response<typeof ShareFetch>> {
    const limits = { maxWaitMs: 0, minBytes: 1, maxRecords: 500, batchSize: 500 };
    const body = { ...this.#request(acks), ...limits, forgottenTopicsData: [], ...draft };
    const endpoint = shareFetchEndpoint(this.#bench.services);
    const { answer, held } = await ask(ShareFetch, endpoint, { ...this.#asking, body });
    for (const lease of held) lease.release();
    return answer as Response<typeof ShareFetch>;
  }

  /** Returns the response as `summaryOf` describes it. */
  async fetch(draft: FetchDraft = {}): Promise<string> {
    return summaryOf(await this.#bench.settle(this.send(draft)));
  }

  /** Sends a ShareAcknowledge, without letting time pass. Resolves with the name of its error. */
  async sendAcknowledge(acks: string, epoch?: number): Promise<string> {
    const request = { ...this.#request(acks), isRenewAck: acks.includes("renew") };
    const body = { ...request, shareSessionEpoch: epoch ?? request.shareSessionEpoch };
    const endpoint = shareAcknowledgeEndpoint(this.#bench.services);
    const { answer } = await ask(ShareAcknowledge, endpoint, { ...this.#asking, body });
    const partition = answer?.responses[0]?.partitions[0];
    return errorName(answer?.errorCode || (partition?.errorCode ?? 0));
  }

  acknowledge(acks: string, epoch?: number): Promise<string> {
    return this.#bench.settle(this.sendAcknowledge(acks, epoch));
  }

  async disconnect(): Promise<void> {
    this.#ending.abort();
    const facts = { id: this.#options.connectionId, listener: "PLAINTEXT" };
    this.#bench.sessions.connectionEnded(facts as ConnectionFacts);
    await this.#bench.pass(1);
  }

  get #asking() {
    const connection = { id: this.#options.connectionId };
    return { version: 2, signal: this.#ending.signal, connection, receivedAtMs: this.#bench.nowMs };
  }

  #request(acks = "") {
    const { memberId, partitions: all } = this.#options;
    const batches = Array.from(
      acks.matchAll(/(\w+) (\d+)(?:-(\d+))?/g),
      ([, type, first, last]) => ({
        firstOffset: BigInt(first as string),
        lastOffset: BigInt(last ?? (first as string)),
        acknowledgeTypes: [TYPES.indexOf(type as string)],
      }),
    );
    const partitions = all.map((partitionIndex, i) => ({
      partitionIndex,
      acknowledgementBatches: i === 0 ? batches : [],
    }));
    const topics = [{ topicId: TOPIC_ID, partitions }];
    return { groupId: GROUP_ID, memberId, shareSessionEpoch: this.epoch++, topics };
  }
}

/**
 * Lists the errors and the acquired ranges, such as "0-4 5x2" for offsets 0 to 4 and the second
 * delivery of offset 5. Partitions other than 0 are a prefix: "1:0-4".
 */
export function summaryOf({ errorCode, responses }: Response<typeof ShareFetch>): string {
  const words: string[] = errorCode === 0 ? [] : [errorName(errorCode)];
  for (const one of responses.flatMap(({ partitions }) => partitions)) {
    const prefix = one.partitionIndex === 0 ? "" : `${one.partitionIndex}:`;
    for (const code of [one.acknowledgeErrorCode, one.errorCode]) {
      if (code !== 0) words.push(prefix + errorName(code));
    }
    for (const { firstOffset: first, lastOffset: last, deliveryCount } of one.acquiredRecords) {
      const count = deliveryCount === 1 ? "" : `x${deliveryCount}`;
      words.push(`${prefix}${first}${last === first ? "" : `-${last}`}${count}`);
    }
  }
  return words.join(" ");
}
