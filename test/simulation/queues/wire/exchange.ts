// One ShareFetch or ShareAcknowledge request and its response, as events of the history.

import type { Uuid } from "@odradek/base";
import { errors } from "@odradek/protocol/errors";
import type { EventType } from "../../../history/events.ts";
import type { AcknowledgeResult } from "../../../history/queues/events.ts";
import { checkResponse } from "../../checkers/queues/responses.ts";
import type { Group } from "../group.ts";
import {
  type FetchedPartition,
  RESULTS,
  type ShareRequest,
  type ShareResponse,
} from "../messages.ts";
import type { Model } from "../model.ts";
import { TOPIC } from "../plan.ts";
import { offsetsOf, recordsOf } from "../records.ts";
import type { Broker } from "./broker.ts";

export interface ExchangeContext {
  readonly model: Model;
  readonly broker: Broker;
  readonly group: Group;
  /** The name is the client id. */
  readonly member: { readonly id: string; readonly name: string };
}

interface Acknowledgement {
  readonly partition: number;
  readonly result: AcknowledgeResult | "gap";
  readonly offsets: readonly number[];
}

const COUNTED = {
  gap: "gaps",
  accept: "accepts",
  release: "releases",
  reject: "rejects",
  renew: "renewals",
} as const;

export class Exchange {
  readonly arrivedMs: number;
  readonly epoch: number;
  /** The partitions of the checked topic that the request lists. */
  readonly partitions: readonly number[];
  readonly #context: ExchangeContext;
  readonly #request: ShareRequest;
  readonly #topicId: Uuid | undefined;
  readonly #acknowledgements: readonly Acknowledgement[];
  readonly #leaderships: readonly (string | undefined)[];
  readonly #everAssigned: ReadonlySet<number>;

  constructor(context: ExchangeContext, request: ShareRequest) {
    this.#context = context;
    this.#request = request;
    this.arrivedMs = context.model.now;
    this.epoch = request.shareSessionEpoch;
    this.#topicId = context.model.nodes.topic(TOPIC)?.id;
    this.#leaderships = context.broker.leaderships();
    this.#everAssigned = new Set(context.group.everAssigned);
    const listed = request.topics.flatMap(({ topicId, partitions }) =>
      topicId === this.#topicId ? partitions : [],
    );
    this.partitions = listed.map(({ partitionIndex }) => partitionIndex);
    this.#acknowledgements = listed.flatMap(acknowledgementsOf);
  }

  get #isFetch(): boolean {
    return "maxRecords" in this.#request && this.#request.maxRecords > 0;
  }

  begin(): void {
    const { broker } = this.#context;
    for (const acknowledgement of this.#acknowledgements) this.#record(acknowledgement, "invoke");
    if (this.#acknowledgements.length > 0) broker.reached("ack request");
    if (this.#isFetch) broker.reached("fetch request");
  }

  finish(response: ShareResponse): void {
    const { model, broker, member } = this.#context;
    const problem = checkResponse(this.#request, response, {
      topicId: this.#topicId,
      isStopping: broker.isStopping,
      hasDeposedCoordinator: broker.hasDeposedCoordinator,
      everAssigned: this.#everAssigned,
    });
    if (problem) model.world.fail("responses", `${broker.name} sent ${member.name} ${problem}`);
    const results = response.responses.flatMap(({ topicId, partitions }) =>
      topicId === this.#topicId ? [...partitions] : [],
    );
    for (const acknowledgement of this.#acknowledgements) {
      const result = results.find((one) => one.partitionIndex === acknowledgement.partition);
      const isFetched = result !== undefined && "acknowledgeErrorCode" in result;
      const code = isFetched ? result.acknowledgeErrorCode : result?.errorCode;
      this.#acknowledged(acknowledgement, code ?? response.errorCode);
    }
    const fetched = results.filter(
      (one): one is FetchedPartition => "acquiredRecords" in one && one.acquiredRecords.length > 0,
    );
    for (const partition of fetched) this.#acquired(partition);
    if (this.#acknowledgements.length > 0) broker.reached("ack response");
    if (fetched.length > 0) broker.reached("fetch response");
  }

  /** The connection has ended without a response. `partitions`: those of the session. */
  abandon(partitions: Iterable<number>): void {
    const { group } = this.#context;
    for (const acknowledgement of this.#acknowledgements) this.#record(acknowledgement, "info");
    if (!this.#isFetch) return;
    for (const partition of partitions) group.deliveries(partition).lost(this.arrivedMs);
  }

  #acknowledged(acknowledgement: Acknowledgement, errorCode: number): void {
    const { model, group } = this.#context;
    const { partition, result, offsets } = acknowledgement;
    const isStale = errorCode === errors.INVALID_RECORD_STATE.code;
    if (isStale) model.coverage.count("stale acks rejected");
    const isUnavailable = errorCode === errors.COORDINATOR_NOT_AVAILABLE.code;
    if (isUnavailable) model.coverage.count("state writes failed");
    this.#record(acknowledgement, errorCode === 0 ? "ok" : isStale ? "fail" : "info");
    if (errorCode !== 0) return;
    model.coverage.count(COUNTED[result], offsets.length);
    const leadership = this.#leadership(partition);
    if (result !== "release" || leadership === undefined) return;
    group.deliveries(partition).released(offsets, { leadership, sinceMs: this.arrivedMs });
  }

  #record({ partition, result, offsets }: Acknowledgement, type: EventType): void {
    const { model, group, member, broker } = this.#context;
    const detail = `${type} at ${broker.name}: ${TOPIC}-${partition} ${offsets}`;
    model.world.transcript.note(member.name, result, detail);
    if (result === "gap") return;
    const event = { type, process: member.name, time: model.now, group: group.plan.id };
    model.history.add({ ...event, op: "acknowledge", topic: TOPIC, partition, result, offsets });
    if (type === "invoke" && result === "accept") group.accepting(member.name, partition, offsets);
  }

  #acquired({ partitionIndex: partition, acquiredRecords, records }: FetchedPartition): void {
    const { model, group, member, broker } = this.#context;
    const stored = recordsOf(records);
    const ranges = acquiredRecords.map(
      (range) => `${range.firstOffset}-${range.lastOffset} (${range.deliveryCount})`,
    );
    const detail = `from ${broker.name}: ${TOPIC}-${partition} ${ranges.join(", ")}`;
    model.world.transcript.note(member.name, "acquires", detail);
    group.deliveries(partition).delivered({
      member: member.name,
      sinceMs: this.arrivedMs,
      leadership: this.#leadership(partition),
      records: acquiredRecords.flatMap((range) =>
        offsetsOf(range)
          .filter((offset) => stored.has(offset))
          .map((offset) => [offset, stored.get(offset)?.value ?? "", range.deliveryCount] as const),
      ),
    });
  }

  /** Undefined unless the broker was the current leader from the request to the response. */
  #leadership(partition: number): string | undefined {
    const leadership = this.#context.broker.leaderships()[partition];
    return leadership === this.#leaderships[partition] ? leadership : undefined;
  }
}

function acknowledgementsOf(
  listed: ShareRequest["topics"][number]["partitions"][number],
): Acknowledgement[] {
  const typed = listed.acknowledgementBatches.flatMap((batch) =>
    offsetsOf(batch).map((offset, i) => ({
      offset,
      type: batch.acknowledgeTypes[i] ?? batch.acknowledgeTypes[0],
    })),
  );
  return RESULTS.map((result, type) => ({
    partition: listed.partitionIndex,
    result,
    offsets: typed.filter((one) => one.type === type).map(({ offset }) => offset),
  })).filter(({ offsets }) => offsets.length > 0);
}
