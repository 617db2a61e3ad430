// Executes a decommission. Each step first checks whether it is needed, so a second run resumes.

import { type Cluster, unwrap } from "@odradek/client";
import { preferDirectories } from "../balance/directories.ts";
import { BrokerRefused } from "@odradek/client/refused";
import { executeMoves, type ExecuteMovesOptions } from "../balance/execute.ts";
import { canStop } from "../health/can_stop.ts";
import { OperationCancelled, undoIfCancelled, withIntent } from "../intent.ts";
import { type OperationContext, waitUntil } from "../operation.ts";
import { type ClusterNode, clusterNodes } from "../restart/plan.ts";
import { brokerOf, type ClusterSnapshot, partitionName, voterOf } from "../snapshot/snapshot.ts";
import { waitForSnapshot } from "../snapshot/wait.ts";
import { counted } from "../texts.ts";
import {
  type DecommissionRequest,
  decommissionSubject,
  hostedBy,
  isRunningObserver,
  planDecommission,
} from "./plan.ts";

export interface DecommissionOptions extends DecommissionRequest, ExecuteMovesOptions {
  /** Stops the empty node. Default: the operator does. */
  readonly stop?: ((node: ClusterNode) => Promise<void>) | undefined;
}

export interface DecommissionResult {
  readonly movedPartitions: number;
  readonly isVoteRemoved: boolean;
  readonly isUnregistered: boolean;
}

export const CORDON_KEY = "cordoned.log.dirs";
/** A cordon takes effect with the broker's next heartbeat. */
const CORDON_TIMEOUT_MS = 10_000;
const STOP_POLL_MS = 1000;

/** Throws OperationCancelled if another client cancels the run, or takes it over. */
export function executeDecommission(
  context: OperationContext,
  options: DecommissionOptions,
): Promise<DecommissionResult> {
  const { id, throttleBytesPerSecond } = options;
  const intent = { ...decommissionSubject(id), throttleBytesPerSecond };
  return withIntent(context, intent, (running) => new Decommission(running, options).run());
}

export async function uncordon({ admin }: Cluster, id: number): Promise<void> {
  const change = { type: "broker", name: `${id}`, unset: [CORDON_KEY] } as const;
  unwrap((await admin.alterConfigs([change])).get(change));
}

class Decommission {
  readonly #context: OperationContext;
  readonly #options: DecommissionOptions;
  readonly #id: number;
  readonly #result = { movedPartitions: 0, isVoteRemoved: false, isUnregistered: false };
  #wasCordoned = false;

  constructor(context: OperationContext, options: DecommissionOptions) {
    this.#context = context;
    this.#options = options;
    this.#id = options.id;
  }

  async run(): Promise<DecommissionResult> {
    const first = await waitForSnapshot(this.#context, () => undefined);
    const observer = { id: this.#id, address: null, isBroker: false, isVoter: false, isUp: true };
    const node =
      clusterNodes(first).find(({ id }) => id === this.#id) ??
      (isRunningObserver(first, this.#id) ? observer : undefined);
    const broker = brokerOf(first, this.#id);
    if (broker?.state === "live" && !broker.isCordoned) {
      await undoIfCancelled(this.#cordon(), () => uncordon(this.#context.cluster, this.#id));
    }
    await this.#drain();
    await this.#removeVote();
    if (node?.isBroker === true) {
      await this.#stopBroker(node);
      // Without a cordon it may have received replicas, and a restart may have made it a voter.
      await this.#drain();
      await this.#removeVote();
      await this.#unregister();
    } else if (node?.isUp === true) {
      await this.#checkIntent();
      if (this.#options.stop === undefined) this.#step(`Controller ${node.id} can now be stopped`);
      else await this.#options.stop(node);
    }
    if (node !== undefined) await this.#unregisterController();
    return this.#result;
  }

  async #cordon(): Promise<void> {
    const { cluster, report } = this.#context;
    const change = { type: "broker", name: `${this.#id}`, set: { [CORDON_KEY]: "*" } } as const;
    const outcome = (await cluster.admin.alterConfigs([change])).get(change);
    const isUnsupported = outcome instanceof BrokerRefused && outcome.error.startsWith("INVALID_");
    const deadlineMs = cluster.clock.monotonic() + (isUnsupported ? 0 : CORDON_TIMEOUT_MS);
    if (!isUnsupported) unwrap(outcome);
    const isCordoned = (snapshot: ClusterSnapshot): boolean =>
      brokerOf(snapshot, this.#id)?.isCordoned === true;
    const snapshot = await waitForSnapshot(this.#context, (one) =>
      isCordoned(one) || cluster.clock.monotonic() >= deadlineMs ? undefined : "No cordon yet",
    );
    this.#checkCordon(snapshot);
    if (isCordoned(snapshot)) return this.#step(`Cordoned broker ${this.#id}`);
    const message =
      `Broker ${this.#id} is not cordoned, which needs metadata.version 4.3. New partitions may ` +
      "be placed on it, and are then moved too";
    report({ type: "warning", message });
  }

  /** Repeats until the broker is empty: topics may be created while replicas move. */
  async #drain(): Promise<void> {
    for (;;) {
      const snapshot = await this.#snapshotWithoutObstacles();
      const hosted = new Set(hostedBy(snapshot, this.#id).map(partitionName));
      if (hosted.size === 0) return await this.#clearThrottles(snapshot);
      const { moves, directoryMoves } = planDecommission(snapshot, this.#options);
      await preferDirectories(this.#context.cluster, directoryMoves);
      const { moved } = await executeMoves(this.#context, moves, this.#options);
      this.#result.movedPartitions += moved;
      await waitForSnapshot(this.#context, (next) => {
        const left = hostedBy(next, this.#id)
          .map(partitionName)
          .filter((name) => hosted.has(name));
        return left.length === 0 ? undefined : `${counted("partition", left)} did not move`;
      });
      this.#step(`Moved ${hosted.size} replicas off broker ${this.#id}`);
    }
  }

  /** An interrupted run leaves its throttles behind, even if its moves have completed since. */
  async #clearThrottles({ partitions }: ClusterSnapshot): Promise<void> {
    if (partitions.some(({ adding, removing }) => adding.length + removing.length > 0)) return;
    await executeMoves(this.#context, []);
  }

  /** The cluster may have changed since the plan was shown. Some obstacles pass within seconds. */
  #snapshotWithoutObstacles(): Promise<ClusterSnapshot> {
    const obstacle = (snapshot: ClusterSnapshot): string | undefined => {
      this.#checkCordon(snapshot);
      return planDecommission(snapshot, this.#options).obstacles[0];
    };
    return waitForSnapshot(this.#context, obstacle, { withSizes: true });
  }

  /** Removing the cordon is a cancellation too, and the only one that Kafka can show. */
  #checkCordon(snapshot: ClusterSnapshot): void {
    const broker = brokerOf(snapshot, this.#id);
    if (broker?.state !== "live" || !broker.logDirs.some(({ isOnline }) => isOnline)) return;
    if (this.#wasCordoned && !broker.isCordoned) {
      throw new OperationCancelled(decommissionSubject(this.#id));
    }
    this.#wasCordoned = broker.isCordoned;
  }

  /** Precedes each step that a cancellation does not undo, since a snapshot takes time. */
  async #checkIntent(): Promise<void> {
    await waitUntil(this.#context, async () => true);
  }

  async #removeVote(): Promise<void> {
    const snapshot = await this.#snapshotWithoutObstacles();
    const voter = voterOf(snapshot, this.#id);
    if (voter === undefined || snapshot.quorum?.isDynamic !== true) return;
    const { id, directoryId } = voter;
    await this.#checkIntent();
    await this.#context.cluster.admin
      .removeVoter({ id, directoryId })
      .catch(unless("VOTER_NOT_FOUND"));
    this.#result.isVoteRemoved = true;
    this.#step(`Removed node ${id} from the voters`);
  }

  async #stopBroker(node: ClusterNode): Promise<void> {
    const { id } = node;
    const isStopped = (snapshot: ClusterSnapshot): boolean =>
      (brokerOf(snapshot, id)?.state ?? "fenced") === "fenced";
    // The broker has no leaders left to move, and will not start again.
    const options = { ...this.#options, allowAuthenticationErrors: true };
    const snapshot = await waitForSnapshot(this.#context, (one) =>
      isStopped(one) ? undefined : canStop(one, id, options).reasons[0]?.message,
    );
    if (isStopped(snapshot)) return;
    const { stop } = this.#options;
    await this.#checkIntent();
    if (stop === undefined) this.#step(`Stop node ${id} now. Waiting until it has stopped`);
    else {
      this.#step(`Stopping node ${id}`);
      await stop(node);
    }
    const pending = (one: ClusterSnapshot): string | undefined => {
      this.#checkCordon(one);
      return isStopped(one) ? undefined : "Still running";
    };
    await waitForSnapshot(this.#context, pending, { timeoutMs: Infinity, everyMs: STOP_POLL_MS });
  }

  async #unregister(): Promise<void> {
    const id = this.#id;
    await this.#checkIntent();
    await this.#context.cluster.admin
      .unregisterBroker(id)
      .catch(unless("BROKER_ID_NOT_REGISTERED"));
    await waitForSnapshot(this.#context, (snapshot) => {
      if (brokerOf(snapshot, id) !== undefined) return `Broker ${id} has registered again`;
      return isRunningObserver(snapshot, id) ? `Node ${id} is still running` : undefined;
    });
    this.#result.isUnregistered = true;
    this.#step(`Unregistered broker ${id}`);
  }

  /** A stale registration limits feature upgrades. Removing it needs metadata.version 4.4-IV2. */
  async #unregisterController(): Promise<void> {
    // A static voter is rejected with INVALID_REQUEST.
    await this.#context.cluster.admin
      .unregisterController(this.#id)
      .then(() => this.#step(`Unregistered controller ${this.#id}`))
      .catch(unless("CONTROLLER_ID_NOT_REGISTERED", "UNSUPPORTED_VERSION", "INVALID_REQUEST"));
  }

  #step(message: string): void {
    this.#context.report({ type: "step", message });
  }
}

/** Ignores errors, such as the one that a retry gets if the first attempt has succeeded. */
function unless(...names: BrokerRefused["error"][]): (error: unknown) => void {
  return (error) => {
    if (!(error instanceof BrokerRefused && names.includes(error.error))) throw error;
  };
}
