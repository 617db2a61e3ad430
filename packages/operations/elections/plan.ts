// Plans the election of the most complete surviving replica of each offline partition.

import { type TopicPartition, unlessAborted } from "@odradek/base";
import { type Consequence, judgeConsequences } from "../assessment/change.ts";
import { permissionObstacles } from "../assessment/permissions.ts";
import {
  type OperationContext,
  type OperationPlan,
  type PreviewOptions,
  withMissingPermissions,
} from "../operation.ts";
import { PartitionLookup } from "../partition_lookup.ts";
import { readSnapshot } from "../snapshot/read.ts";
import { partitionName } from "../snapshot/snapshot.ts";
import { NO_QUORUM, type Unknown, type UnknownOptions, withUnknown } from "../snapshot/unknown.ts";
import { counted, nodeNames } from "../texts.ts";
import { readSurvivors } from "./read_survivors.ts";
import { bestSurvivor, type OfflinePartition, type Survivor } from "./survivors.ts";

export interface ElectionOptions extends UnknownOptions, PreviewOptions {
  /** Elects a live replica even if a withheld one has more. */
  readonly allowDataLoss?: boolean | undefined;
}

export interface PlannedElection extends OfflinePartition {
  /** The replica to elect; null if none is live. */
  readonly candidate: number | null;
}

export interface ElectionPlan extends OperationPlan {
  readonly partitions: readonly PlannedElection[];
}

/** Changes nothing. Partitions that have a leader are not part of the plan. */
export async function readRecoveryPlan(
  { cluster, signal }: OperationContext,
  selected: readonly TopicPartition[] | "all",
  options: ElectionOptions = {},
): Promise<ElectionPlan> {
  const snapshot = await readSnapshot(cluster, { withSizes: false, signal });
  const { clusterId, partitions, quorum, unknown = [] } = snapshot;
  if (quorum === null) return { ...planRecovery([]), clusterId, obstacles: [NO_QUORUM.message] };
  const existing = PartitionLookup.of(partitions);
  const isAll = selected === "all";
  const found = isAll ? partitions : selected.flatMap((one) => existing.get(one) ?? []);
  const offline = found.filter(({ leader }) => leader === null);
  const survivors = await unlessAborted(readSurvivors(cluster, snapshot, offline), signal);
  const hidden = isAll ? unknown.filter(({ subject }) => subject === "topics") : [];
  const plan = planRecovery(survivors, options, hidden);
  const missing = isAll ? [] : selected.filter((one) => existing.get(one) === undefined);
  const obstacles = [
    ...about(missing, (names) => `Cannot find ${names}. Check the name and your permissions`),
    ...plan.obstacles,
  ];
  const required = plan.steps.length === 0 ? [] : [{ operation: "Alter" } as const];
  const denied = await unlessAborted(permissionObstacles(cluster, required), signal);
  return withMissingPermissions({ ...plan, clusterId, obstacles }, denied, options);
}

/** `hidden` describes the topics that may have more offline partitions. */
export function planRecovery(
  offline: readonly OfflinePartition[],
  options: ElectionOptions = {},
  hidden: readonly Unknown[] = [],
): ElectionPlan {
  const partitions = offline.map((one): PlannedElection => {
    const best = bestSurvivor(one.replicas.filter(({ state }) => state === "live"));
    return { ...one, candidate: best?.broker ?? null };
  });
  const electable = partitions.filter(({ candidate }) => candidate !== null);
  const steps = [...Map.groupBy(electable, ({ candidate }) => candidate)].flatMap(([id, some]) =>
    about(some, (names) => `Elect broker ${id} as the leader of ${names}`),
  );
  const stranded = about(
    partitions.filter(({ candidate }) => candidate === null),
    (names) => `No replica of ${names} can be elected. Start or repair a broker that has one`,
  );
  const judged = judgeConsequences(withheldLosses(electable), options);
  const plan: ElectionPlan = {
    steps,
    warnings: [...lossWarnings(electable), ...judged.warnings, ...(steps[0] ? stranded : [])],
    obstacles: [...judged.obstacles, ...(steps[0] ? [] : stranded)],
    partitions,
  };
  return withUnknown(plan, [...unreadLogs(partitions), ...hidden], options);
}

/** One message about the partitions, or none if there are none. */
function about(some: readonly TopicPartition[], textOf: (names: string) => string): string[] {
  return some.length === 0 ? [] : [textOf(counted("partition", some.map(partitionName)))];
}

function lossWarnings(electable: readonly PlannedElection[]): string[] {
  const mayHaveAll = ({ state, standing }: Survivor): boolean =>
    (state === "down" || state === "failed") && standing !== "out-of-sync";
  const awaited = electable.flatMap(({ replicas }) => replicas.filter(mayHaveAll));
  const ids = [...new Set(awaited.map(({ broker }) => broker))].sort((a, b) => a - b);
  const instead = ids.length === 0 ? "" : `. To keep them, bring back ${nodeNames(ids)} instead`;
  return [
    ...about(
      electable,
      (names) =>
        `Records of ${names} that the new leader lacks are lost permanently: other replicas ` +
        `discard them, and new records reuse their offsets${instead}`,
    ),
    ...about(
      electable.filter(({ isTiered }) => isTiered),
      (names) =>
        `Records of ${names} that are in tiered storage are kept. The new leader serves clients ` +
        "once it has read the store",
    ),
  ];
}

function withheldLosses(electable: readonly PlannedElection[]): Consequence[] {
  const surpassed = electable.filter(({ replicas }) => {
    // With the live replicas first, a withheld one wins only if it has more.
    const ordered = ["live", "withheld"].flatMap((state) =>
      replicas.filter((one) => one.state === state).map((one) => ({ ...one, isLeaving: false })),
    );
    return bestSurvivor(ordered)?.state === "withheld";
  });
  return about(
    surpassed,
    (names) =>
      `A withheld replica of ${names} is more complete than any that can be elected, and would ` +
      "be truncated. It may lack records too, so first start any stopped replicas. To release " +
      "it, stop its broker, delete the partition's .odradek_incomplete.* file from the log " +
      "directories, and start the broker",
  ).map((message): Consequence => ({ kind: "data-loss", needsOverride: true, message }));
}

/** One entry for each broker and problem. */
function unreadLogs(partitions: readonly OfflinePartition[]): Unknown[] {
  const unread = partitions.flatMap(({ topic, partition, replicas }) =>
    replicas
      .filter(({ state }) => state === "unknown")
      .map(({ broker, problem }) => ({ topic, partition, broker, problem })),
  );
  const groups = Map.groupBy(unread, ({ broker, problem }) => `Broker ${broker} ${problem}`);
  return [...groups].flatMap(([cause, some]) =>
    about(some, (names) => `${cause}, and may have the most complete log of ${names}`).map(
      (message): Unknown => {
        return { subject: "brokers", cause: "response", names: [`${some[0]?.broker}`], message };
      },
    ),
  );
}
