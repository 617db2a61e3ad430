// Rebuilds a controller quorum from the metadata log of one stopped controller.

import { addressText, type FileLock, reason } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { mayRetry } from "@odradek/client/refused";
import { StoredQuorum } from "@odradek/controller/recovery/stored_quorum";
import { lockDirectory, readIdentity } from "@odradek/log/directories/mod";
import type { ClusterImage, PartitionImage } from "@odradek/metadata";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import { OperationFailed, type OperationPlan } from "@odradek/operations/operation";
import { counted, durationText, nodeNames } from "@odradek/operations/texts";
import { askEpochAsNode } from "../formatting/first_quorum.ts";
import { hasMetadata } from "../formatting/identities.ts";
import type { NodePorts } from "../ports.ts";

export interface RecoveryPlan extends OperationPlan {
  readonly nodeId: number;
  readonly clusterId: string;
  readonly isDynamic: boolean;
  readonly voters: readonly number[];
  /** The end of the metadata log. The best log has the highest epoch, then the highest offset. */
  readonly epoch: number;
  readonly endOffset: number;
  /** Null if unknown. */
  readonly lastRecordMs: number | null;
  readonly topics: number;
  /** Partitions whose committed records only the other voters are known to have. */
  readonly endangeredPartitions: readonly string[];
}

export interface QuorumRecoveryOptions extends NodePorts {
  readonly logger: Logger;
}

interface OpenedLog {
  readonly clusterId: string;
  readonly stored: StoredQuorum;
  readonly lock: FileLock;
}

export class QuorumRecovery implements AsyncDisposable {
  readonly #node: NodeConfig;
  readonly #options: QuorumRecoveryOptions;
  readonly #opened: OpenedLog;

  private constructor(node: NodeConfig, options: QuorumRecoveryOptions, opened: OpenedLog) {
    this.#node = node;
    this.#options = options;
    this.#opened = opened;
  }

  /** Locks the metadata directory until disposal. Throws Fault if the node is running. */
  static async open(node: NodeConfig, options: QuorumRecoveryOptions): Promise<QuorumRecovery> {
    const { files, clock, logger } = options;
    const path = node.metadataLogDir;
    const identity = await readIdentity(files, path);
    if (identity?.directoryId === undefined || !(await hasMetadata(files, path))) {
      throw new OperationFailed(
        `"${path}" has no metadata log: run this on a surviving controller`,
      );
    }
    const { clusterId, directoryId, nodeId } = identity;
    if (nodeId !== node.nodeId) {
      throw new OperationFailed(`"${path}" belongs to node ${nodeId}, not to node ${node.nodeId}`);
    }
    const lock = await lockDirectory(files, path);
    try {
      const stored = await StoredQuorum.open({
        ...{ node, directoryId, files, clock, jobs: inlineJobs(files, clock) },
        endpoints: node.advertised.filter(({ name }) =>
          node.controllerListenerNames.includes(name),
        ),
        warn: (message) => logger.warn(message),
      });
      return new QuorumRecovery(node, options, { clusterId, stored, lock });
    } catch (error) {
      await lock.release();
      throw error;
    }
  }

  async plan(): Promise<RecoveryPlan> {
    const { clusterId, stored } = this.#opened;
    const { image } = stored.state;
    const others = stored.otherVoters.map(({ id }) => id);
    const facts = {
      nodeId: this.#node.nodeId,
      clusterId,
      isDynamic: stored.isDynamic,
      voters: [...stored.voters].map(({ id }) => id),
      epoch: image.epoch,
      endOffset: image.endOffset,
      lastRecordMs: stored.lastRecordMs > 0 ? stored.lastRecordMs : null,
      topics: image.topicIds.size,
      endangeredPartitions: endangeredPartitions(image, others),
    };
    const obstacles = await this.#obstacles();
    if (stored.isOnlyVoter || obstacles.length > 0) {
      return { steps: [], warnings: [], obstacles, ...facts };
    }
    const brokers = others.filter((id) => image.brokers.get(id)?.isFenced === false);
    const steps = [
      "Skip leader epochs and producer ids that lost records may have used",
      ...(brokers.length > 0 ? [`Fence ${nodeNames(brokers)}`] : []),
      stored.isDynamic
        ? `Make node ${facts.nodeId} the only voter`
        : "Make this log the newest one, so that the static voters elect this node",
    ];
    return { steps, warnings: this.#losses(facts.endangeredPartitions), obstacles, ...facts };
  }

  /** Returns the new end of the log. */
  execute(): Promise<{ readonly epoch: number; readonly endOffset: number }> {
    return this.#opened.stored.recover();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { stored, lock } = this.#opened;
    await stored[Symbol.asyncDispose]().finally(() => lock.release());
  }

  async #obstacles(): Promise<string[]> {
    const { nodeId, roles } = this.#node;
    const { stored } = this.#opened;
    if (!stored.state.image.features.has("metadata.version")) {
      return ["The metadata log is empty: run this on a controller that has kept its disk"];
    }
    if (!roles.controller) {
      return [
        `Node ${nodeId} is not a controller. If its log is the newest, replace the directory ` +
          "__cluster_metadata-0 of a controller with a copy, and run this command there",
      ];
    }
    if (!stored.isDynamic && stored.voters.get(nodeId) === undefined) {
      return [`Node ${nodeId} is not in controller.quorum.voters`];
    }
    return (await this.#runningVoters()).map(
      (voter) => `${voter}. Stop all controllers first: the quorum may still be working`,
    );
  }

  /** Two quorums with one cluster id would both accept changes. */
  async #runningVoters(): Promise<string[]> {
    const fetchEpoch = askEpochAsNode(this.#node, this.#options);
    const probes = this.#opened.stored.otherVoters.map(async ({ id, endpoints }) => {
      const listener = this.#node.controllerListenerNames[0];
      const address = endpoints.find(({ name }) => name === listener) ?? endpoints[0];
      if (address === undefined) return [];
      const voter = `Controller ${id} at ${addressText(address)}`;
      return await fetchEpoch(address).then(
        () => [`${voter} is running`],
        (error: unknown) => (mayRetry(error) ? [] : [`${voter} may be running (${reason(error)})`]),
      );
    });
    return (await Promise.all(probes)).flat();
  }

  #losses(endangered: readonly string[]): string[] {
    const { lastRecordMs, otherVoters } = this.#opened.stored;
    const others = nodeNames(otherVoters.map(({ id }) => id));
    const age = durationText(this.#options.clock.now() - lastRecordMs);
    const end =
      lastRecordMs > 0 ? `${new Date(lastRecordMs).toISOString()} (${age} ago)` : "its end";
    const warnings = [
      `Metadata changes that this log lacks are lost: everything after ${end}. Topics created ` +
        "since then are unknown, deleted topics, users and ACLs return, and a replica that has " +
        "left the ISR since then may lead and truncate acknowledged records",
    ];
    if (endangered.length > 0) {
      warnings.push(
        `${counted("partition", endangered)} had no in-sync replica outside ${others}. If their ` +
          "log directories are lost too, so are records of these partitions",
      );
    }
    if (otherVoters.length > 0) {
      warnings.push(
        `Never start ${others} with the former metadata log: they could form a second quorum`,
      );
    }
    return warnings;
  }
}

function endangeredPartitions({ topics }: ClusterImage, lost: readonly number[]): string[] {
  const isEndangered = ({ isr, eligibleLeaderReplicas, lastKnownElr }: PartitionImage): boolean => {
    const complete = [...isr, ...eligibleLeaderReplicas];
    return (complete.length > 0 ? complete : lastKnownElr).every((id) => lost.includes(id));
  };
  return [...topics.values()]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ name, partitions }) =>
      partitions.filter(isEndangered).map(({ partition }) => `${name}-${partition}`),
    );
}
