// Finds the coordinators' state of producer ids. A partition does not know transactional ids, so
// this sends ListTransactions to all coordinators, then DescribeTransactions (KIP-664).
//
// A list can silently lack a producer: its broker may not have started to load a partition of
// `__transaction_state`, may have failed to, or may filter by ACLs. So a producer counts as unknown
// only if every such partition is served before and after the list, and no ACL applies.

import { Fault, type NodeId, safeInteger } from "@odradek/base";
import { type ClusterImage, topicNamed, transactionVersion } from "@odradek/metadata";
import { hasAuthorizer } from "@odradek/metadata/access/settings";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { type ErrorName, errorName } from "@odradek/protocol/errors";
import { DescribeTransactions } from "@odradek/protocol/messages/describe_transactions";
import { ListTransactions } from "@odradek/protocol/messages/list_transactions";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { BrokerLinks } from "../../cluster/broker_links.ts";
import { coordinatorPartition, placeOf } from "../../coordinators/route.ts";
import type { CoordinatorService } from "../../coordinators/service.ts";
import { TRANSACTIONS_TOPIC } from "../../cluster/internal_topics/definitions.ts";
import { isRefused } from "../../calls/refused.ts";
import type { TransactionQuery, TransactionReplies } from "../commands.ts";
import type { CoordinatorView } from "./verdict.ts";

export interface LookupOptions {
  readonly nodeId: NodeId;
  readonly config: () => ResolvedConfig;
  readonly image: () => ClusterImage;
  readonly links: BrokerLinks;
  /** The coordinators of all reactors of this broker. */
  readonly coordinators: Pick<CoordinatorService, "query">;
}

export interface LookupResult {
  readonly views: ReadonlyMap<number, CoordinatorView>;
  /** Why other producer ids may exist nevertheless; undefined: no coordinator knows them. */
  readonly doubt: string | undefined;
}

export function lookUpProducers(
  producerIds: readonly number[],
  options: LookupOptions,
): Promise<LookupResult> {
  return new Lookup(options).run(producerIds);
}

class Lookup {
  readonly #options: LookupOptions;
  readonly #image: ClusterImage;
  /** The leader of each partition of `__transaction_state`. */
  readonly #leaders: readonly NodeId[];
  readonly #views = new Map<number, CoordinatorView>();
  #doubt: string | undefined;

  constructor(options: LookupOptions) {
    this.#options = options;
    this.#image = options.image();
    const partitions = topicNamed(this.#image, TRANSACTIONS_TOPIC.name)?.partitions ?? [];
    this.#leaders = partitions.map(({ leader }) => leader as NodeId);
  }

  async run(producerIds: readonly number[]): Promise<LookupResult> {
    if (this.#leaders.some((id) => id < 0)) {
      this.#doubt = `a partition of ${TRANSACTIONS_TOPIC.name} has no leader`;
    }
    const brokers = [...new Set(this.#leaders)].filter((id) => id >= 0);
    await Promise.all(
      brokers.map(async (broker) => {
        await this.#checkServing(broker);
        await this.#find(broker, producerIds);
        await this.#checkServing(broker);
      }),
    );
    return { views: this.#views, doubt: this.#doubt };
  }

  /** Describes an unused id in each of the broker's partitions: only a loaded one can miss it. */
  async #checkServing(broker: NodeId): Promise<void> {
    if (this.#isFiltered(broker)) {
      this.#doubt ??= `ACLs may hide transactional ids of broker ${broker}`;
      return;
    }
    const ids = probeIds(this.#leaders.length);
    const transactionalIds = ids.filter((_, partition) => this.#leaders[partition] === broker);
    const response = await this.#send(broker, DescribeTransactions, { transactionalIds });
    for (const { errorCode } of response?.transactionStates ?? []) {
      const error = errorName(errorCode);
      if (error !== "TRANSACTIONAL_ID_NOT_FOUND") this.#succeeded(broker, error);
    }
  }

  async #find(broker: NodeId, producerIds: readonly number[]): Promise<void> {
    const filters = { stateFilters: [], producerIdFilters: producerIds.map(BigInt) };
    const listed = await this.#send(broker, ListTransactions, filters);
    if (listed === undefined || !this.#succeeded(broker, errorName(listed.errorCode))) return;
    // The broker may still list ids of a partition that it no longer leads.
    const transactionalIds = listed.transactionStates
      .map(({ transactionalId }) => transactionalId)
      .filter((id) => this.#placeOf(id)?.partition.leader === broker);
    if (transactionalIds.length === 0) return;
    const described = await this.#send(broker, DescribeTransactions, { transactionalIds });
    for (const one of described?.transactionStates ?? []) {
      if (this.#succeeded(broker, errorName(one.errorCode))) await this.#add(broker, one);
    }
  }

  async #add(
    broker: NodeId,
    described: Response<typeof DescribeTransactions>["transactionStates"][number],
  ): Promise<void> {
    const { transactionalId, transactionState: state, producerEpoch: epoch, topics } = described;
    let mayRaiseEpoch = transactionVersion(this.#image) >= 2;
    // No request reveals the producer's protocol, but a coordinator on this broker can be queried.
    if (broker === this.#options.nodeId) {
      const local = await this.#queryProtocol(transactionalId);
      if (local?.epoch !== epoch || local.state !== state) {
        this.#doubt ??= `the state of transactional id ${transactionalId} is changing`;
        return;
      }
      mayRaiseEpoch = local.clientVersion >= 2;
    }
    this.#views.set(safeInteger(described.producerId), {
      transactionalId,
      state,
      epoch,
      timeoutMs: described.transactionTimeoutMs,
      partitions: topics.flatMap(({ topic, partitions }) =>
        partitions.map((partition) => ({ topic, partition })),
      ),
      hasAllPartitions: !this.#isFiltered(broker),
      mayRaiseEpoch,
    });
  }

  async #queryProtocol(
    transactionalId: string,
  ): Promise<TransactionReplies["clientProtocol"] | undefined> {
    const place = this.#placeOf(transactionalId);
    if (place === undefined) return undefined;
    const query: TransactionQuery = { type: "clientProtocol", transactionalId };
    const ref = { topicId: place.topicId, partition: place.partition.partition };
    const reply = await this.#options.coordinators.query(ref, query);
    return isRefused(reply) ? undefined : (reply as TransactionReplies["clientProtocol"]);
  }

  #placeOf(transactionalId: string): ReturnType<typeof placeOf> {
    return placeOf(this.#image, TRANSACTIONS_TOPIC.name, transactionalId);
  }

  /**
   * A broker authorizes all its own requests. Others may grant it no more than ClusterAction, even
   * if it has no authorizer itself, as during the rolling restart that enables one.
   */
  #isFiltered(broker: NodeId): boolean {
    if (broker === this.#options.nodeId) return false;
    return this.#image.acls.size > 0 || hasAuthorizer(this.#options.config());
  }

  #succeeded(broker: NodeId, error: ErrorName): boolean {
    if (error !== "NONE") this.#doubt ??= `broker ${broker} returns ${error}`;
    return error === "NONE";
  }

  async #send<A extends AnyApi>(
    broker: NodeId,
    api: A,
    body: RequestDraft<A>,
  ): Promise<Response<A> | undefined> {
    const { links, config } = this.#options;
    const timeoutMs = config().value("request.timeout.ms");
    try {
      return await links.ask(broker, api, { version: 0, body, timeoutMs });
    } catch (error) {
      if (!(error instanceof Fault || error instanceof Malformed)) throw error;
      this.#doubt ??= `broker ${broker} does not respond`;
      return undefined;
    }
  }
}

/** A transactional id for each partition of `__transaction_state`, in their order. */
function probeIds(partitionCount: number): string[] {
  const ids = new Array<string>(partitionCount);
  for (let i = 0, left = partitionCount; left > 0; i++) {
    const id = `__odradek_probe_${i}`;
    const partition = coordinatorPartition(id, partitionCount);
    if (ids[partition] !== undefined) continue;
    ids[partition] = id;
    left--;
  }
  return ids;
}
