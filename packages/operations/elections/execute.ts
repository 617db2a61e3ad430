// Executes a recovery plan. Each election is one metadata record and changes no assignment, so an
// interrupted run leaves nothing to undo. The controller rejects a choice that is out of date.

import { type TopicPartition, unlessAborted } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { type BrokerRefused, refusalOf, throwIfRefused } from "@odradek/client/refused";
import { errors } from "@odradek/protocol/errors";
import { ElectLeaders } from "@odradek/protocol/messages/elect_leaders";
import { DESIGNATED_ELECTION } from "@odradek/protocol/messages/odradek/unclean_recovery";
import { type OperationContext, OperationFailed } from "../operation.ts";
import { partitionName } from "../snapshot/snapshot.ts";
import { counted } from "../texts.ts";
import type { PlannedElection, ElectionPlan } from "./plan.ts";

export interface RecoveryResult {
  readonly elected: readonly TopicPartition[];
  /** The partitions that had a leader by the time of the request. */
  readonly notNeeded: readonly TopicPartition[];
}

interface ElectionOutcome extends TopicPartition {
  readonly error: BrokerRefused | undefined;
}

/** A request may name 1,000 replicas. */
const ELECTIONS_PER_REQUEST = 50;

/** Elects all that it can, and then throws OperationFailed if a partition is still offline. */
export async function executeRecovery(
  { cluster, signal, report }: OperationContext,
  { partitions }: ElectionPlan,
): Promise<RecoveryResult> {
  const due = partitions.filter(({ candidate }) => candidate !== null);
  const elected: TopicPartition[] = [];
  const notNeeded: TopicPartition[] = [];
  const offline: TopicPartition[] = partitions.filter(({ candidate }) => candidate === null);
  for (let at = 0; at < due.length; at += ELECTIONS_PER_REQUEST) {
    signal.throwIfAborted();
    const batch = due.slice(at, at + ELECTIONS_PER_REQUEST);
    for (const { error, ...one } of await unlessAborted(designate(cluster, batch), signal)) {
      if (error === undefined) elected.push(one);
      else if (error.error === "ELECTION_NOT_NEEDED") notNeeded.push(one);
      else {
        offline.push(one);
        report({ type: "warning", message: `${partitionName(one)}: ${error.message}` });
      }
    }
    report({ type: "progress", unit: "partitions", done: at + batch.length, total: due.length });
  }
  if (elected.length > 0) report({ type: "step", message: `Elected leaders of ${named(elected)}` });
  if (notNeeded.length > 0) {
    report({ type: "step", message: `Kept the leaders that ${named(notNeeded)} already had` });
  }
  if (offline.length === 0) return { elected, notNeeded };
  throw new OperationFailed(
    `No leader was elected for ${named(offline)}. Run the command again to see the replicas`,
  );
}

function named(partitions: readonly TopicPartition[]): string {
  return counted("partition", partitions.map(partitionName));
}

function designate(
  cluster: Cluster,
  batch: readonly PlannedElection[],
): Promise<ElectionOutcome[]> {
  const topicPartitions = [...Map.groupBy(batch, ({ topicId }) => topicId)].map(
    ([topicId, some]) => ({
      topic: some[0]?.topic ?? "",
      partitions: some.map(({ partition }) => partition),
      designations: {
        topicId,
        elections: some.map(({ partition, candidate, leaderEpoch, replicas }) => ({
          partition,
          leader: candidate ?? -1,
          leaderEpoch,
          considered: replicas
            .filter(({ state }) => state === "live" || state === "unknown")
            .map(({ broker }) => broker),
        })),
      },
    }),
  );
  return cluster.persist(async () => {
    const { errorCode, replicaElectionResults } = await cluster.ask("any", ElectLeaders, {
      electionType: DESIGNATED_ELECTION,
      topicPartitions,
      timeoutMs: cluster.settings.requestTimeoutMs,
    });
    if (errorCode === errors.INVALID_REQUEST.code) {
      throw new OperationFailed(
        "The active controller or a broker runs Kafka or an older release, which cannot elect a " +
          "chosen replica. Upgrade it, or stop the other replicas' brokers and use " +
          "--election-type unclean",
      );
    }
    throwIfRefused(errorCode);
    return replicaElectionResults.flatMap(({ topic, partitionResult }) =>
      partitionResult.map((one) => ({
        topic,
        partition: one.partitionId,
        error: refusalOf(one.errorCode, one.errorMessage),
      })),
    );
  });
}
