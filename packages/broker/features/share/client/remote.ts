// Calls the share coordinators of other brokers. The operations of one event-loop turn that have
// the same broker, API and group share a request.

import { type Clock, Fault, type NodeId, reason } from "@odradek/base";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { BrokerLinks } from "../../../cluster/broker_links.ts";
import type { CallOutcome, Refused } from "../../../calls/refused.ts";
import type { ShareOperation } from "../coordinator/types.ts";
import type { WriteState } from "../../../coordinators/share_state.ts";
import { furthest } from "../state_batches.ts";
import { EXCHANGES } from "./messages.ts";

export interface RemoteShareCoordinatorsOptions {
  readonly links: BrokerLinks;
  readonly clock: Clock;
  /** How long a coordinator may wait for its replicas. */
  readonly timeoutMs: () => number;
}

interface QueuedOperation {
  operation: ShareOperation;
  /** The operation is not sent after this aborts. Writes have none. */
  readonly signal: AbortSignal | undefined;
  /** Several if writes were coalesced. */
  readonly callers: ((outcome: CallOutcome<object>) => void)[];
}

/** The operations for one broker, API and group. It exists while any is queued or in flight. */
interface Lane {
  readonly name: string;
  readonly nodeId: NodeId;
  queued: QueuedOperation[];
  inFlight: number;
  isScheduled: boolean;
}

/** Kafka handles a connection's requests one at a time, so more of them would only queue there. */
const IN_FLIGHT_MAX = 5;
/** Operations and their state batches in one request, well below what a broker accepts. */
const ELEMENTS_MAX = 20_000;

export const CANCELLED: Refused = {
  refused: "COORDINATOR_NOT_AVAILABLE",
  detail: "The caller has cancelled the operation",
};

export class RemoteShareCoordinators {
  readonly #options: RemoteShareCoordinatorsOptions;
  readonly #lanes = new Map<string, Lane>();

  constructor(options: RemoteShareCoordinatorsOptions) {
    this.#options = options;
  }

  /** Makes one attempt. Resolves with NETWORK_EXCEPTION if there is no response. */
  send(
    nodeId: NodeId,
    operation: ShareOperation,
    signal?: AbortSignal,
  ): Promise<CallOutcome<object>> {
    const name = `${nodeId} ${operation.type} ${operation.call.groupId}`;
    const lane = this.#lanes.get(name) ?? this.#open(name, nodeId);
    return new Promise((resolve) => {
      lane.queued.push({ operation, signal, callers: [resolve] });
      this.#schedule(lane);
    });
  }

  #open(name: string, nodeId: NodeId): Lane {
    const lane = { name, nodeId, queued: [], inFlight: 0, isScheduled: false };
    this.#lanes.set(name, lane);
    return lane;
  }

  #schedule(lane: Lane): void {
    if (lane.isScheduled) return;
    if (lane.queued.length === 0) {
      if (lane.inFlight === 0) this.#lanes.delete(lane.name);
      return;
    }
    if (lane.inFlight >= IN_FLIGHT_MAX) return;
    lane.isScheduled = true;
    this.#options.clock.soon(() => {
      lane.isScheduled = false;
      const request = takeRequest(lane);
      if (request.length > 0) void this.#exchange(lane, request);
      this.#schedule(lane);
    });
  }

  async #exchange(lane: Lane, sent: readonly QueuedOperation[]): Promise<void> {
    const { links, timeoutMs } = this.#options;
    const { type } = (sent[0] as QueuedOperation).operation;
    const route = { links, nodeId: lane.nodeId, timeoutMs: timeoutMs() };
    lane.inFlight++;
    try {
      // All operations of a lane have the same type.
      const calls = sent.map(({ operation }) => operation.call) as never[];
      const outcomes = await EXCHANGES[type](route, calls);
      sent.forEach((one, i) => settle(one, outcomes[i] as CallOutcome<object>));
    } catch (error) {
      if (!(error instanceof Fault || error instanceof Malformed)) throw error;
      const failure: Refused = { refused: "NETWORK_EXCEPTION", detail: reason(error) };
      // The queued operations fail too, so that their retries find the current coordinator.
      for (const one of [...sent, ...lane.queued.splice(0)]) settle(one, failure);
    } finally {
      lane.inFlight--;
      this.#schedule(lane);
    }
  }
}

function settle({ callers }: QueuedOperation, outcome: CallOutcome<object>): void {
  for (const resolve of callers) resolve(outcome);
}

/** Takes one operation per share partition, since a response has only one result for each. */
function takeRequest(lane: Lane): QueuedOperation[] {
  const taken = new Map<string, QueuedOperation>();
  const later: QueuedOperation[] = [];
  let elements = 0;
  for (const one of lane.queued) {
    const earlier = taken.get(one.operation.key);
    if (one.signal?.aborted) settle(one, CANCELLED);
    else if (elements >= ELEMENTS_MAX) later.push(one);
    else if (earlier === undefined) taken.set(one.operation.key, one);
    else if (!coalesce(earlier, one)) later.push(one);
    const { call } = one.operation;
    elements += 1 + ("stateBatches" in call ? call.stateBatches.length : 0);
  }
  lane.queued = later;
  return [...taken.values()];
}

/** Adds a write to an earlier one of the same loaded state. Returns false for other operations. */
function coalesce(earlier: QueuedOperation, { operation, callers }: QueuedOperation): boolean {
  if (earlier.operation.type !== "write" || operation.type !== "write") return false;
  const [a, b] = [earlier.operation.call, operation.call];
  if (a.stateEpoch !== b.stateEpoch || a.leaderEpoch !== b.leaderEpoch) return false;
  if (a.loadedVersion !== b.loadedVersion) return false;
  const { startOffset, deliveryCompleteCount } = furthest(a, b);
  const stateBatches = a.stateBatches.concat(b.stateBatches);
  const call: WriteState = { ...a, startOffset, deliveryCompleteCount, stateBatches };
  earlier.operation = { type: "write", key: operation.key, call };
  earlier.callers.push(...callers);
  return true;
}
