// Maintenance mode: a broker keeps replicating, but leads only what no other replica can. The mark
// is in the cluster's metadata, so it survives restarts of the broker and of the controller.

import { type Cluster, unwrap } from "@odradek/client";
import { MAINTENANCE_KEY } from "@odradek/metadata/maintenance";
import { knownStopObstacles, NO_ACTIVE_CONTROLLER } from "../health/can_stop.ts";
import type { OperationContext, OperationPlan } from "../operation.ts";
import { readSnapshot } from "../snapshot/read.ts";
import {
  brokerOf,
  type ClusterSnapshot,
  liveBrokerIds,
  overridableUnknown,
  partitionName,
  type PartitionSnapshot,
} from "../snapshot/snapshot.ts";
import { type UnknownOptions, withUnknown } from "../snapshot/unknown.ts";
import { waitForSnapshot } from "../snapshot/wait.ts";
import { counted, nodeNames } from "../texts.ts";
import { dueElections, electPreferredLeaders, leaderCounts, maintenanceIds } from "./leaders.ts";

export interface MaintenanceRequest extends UnknownOptions {
  readonly id: number;
  readonly isOn: boolean;
  /** Turns maintenance on although the broker cannot stop, or another one is in maintenance. */
  readonly force?: boolean | undefined;
}

export interface MaintenancePlan extends OperationPlan {
  readonly id: number;
  readonly isOn: boolean;
}

export interface MaintenanceResult {
  /** The number of partitions that each broker leads afterwards. */
  readonly leaders: Readonly<Record<number, number>>;
}

export async function readMaintenancePlan(
  { cluster, signal }: OperationContext,
  request: MaintenanceRequest,
): Promise<MaintenancePlan> {
  const snapshot = await readSnapshot(cluster, { withSizes: false, signal });
  const plan = planMaintenance(snapshot, request);
  if (snapshot.quorum === null) return plan;
  const unsupported = request.isOn ? await brokersWithoutMaintenance(cluster, snapshot) : [];
  if (unsupported.length === 0) return plan;
  const obstacle =
    `Maintenance mode is not supported by ${nodeNames(unsupported)} (Kafka, or an earlier ` +
    "release); a clean shutdown also moves leadership";
  return { ...plan, obstacles: [obstacle, ...plan.obstacles] };
}

async function brokersWithoutMaintenance(
  { admin }: Cluster,
  snapshot: ClusterSnapshot,
): Promise<number[]> {
  const resources = [...liveBrokerIds(snapshot)].map(
    (id) => ({ type: "broker", name: `${id}` }) as const,
  );
  // Kafka describes a stored key that it does not know as sensitive.
  return [...(await admin.describeConfigs(resources, { keys: [MAINTENANCE_KEY] }))]
    .filter(([, outcome]) => !unwrap(outcome).some(({ isSensitive }) => !isSensitive))
    .map(([{ name }]) => Number(name));
}

export function planMaintenance(
  snapshot: ClusterSnapshot,
  request: MaintenanceRequest,
): MaintenancePlan {
  const { id, isOn } = request;
  const { clusterId } = snapshot;
  const blocked = (obstacle: string) => ({
    clusterId,
    id,
    isOn,
    steps: [],
    warnings: [],
    obstacles: [obstacle],
  });
  if (brokerOf(snapshot, id) === undefined) {
    return blocked(`There is no broker ${id}: odradek maintenance status lists the brokers`);
  }
  if (snapshot.quorum === null) return blocked(NO_ACTIVE_CONTROLLER);
  const plan = isOn ? planOn(snapshot, request) : planOff(snapshot, id);
  return withUnknown({ clusterId, id, isOn, ...plan }, overridableUnknown(snapshot), {
    allowUnknown: !isOn || request.allowUnknown,
  });
}

function planOn(snapshot: ClusterSnapshot, { id, force }: MaintenanceRequest): OperationPlan {
  const marked = maintenanceIds(snapshot);
  const isMarked = marked.includes(id);
  const moving = dueElections(snapshot, [...marked, id]).filter(({ leader }) => leader === id);
  const steps = [
    ...(isMarked ? [] : [`Put broker ${id} into maintenance mode`]),
    ...(moving.length === 0 ? [] : [`Move the leadership of ${partitionsText(moving)} away`]),
  ];
  const reasons = knownStopObstacles(snapshot, id);
  const others = marked.filter((other) => other !== id);
  const risks = [
    ...(others.length === 0 ? [] : [`Maintenance mode is already on for ${nodeNames(others)}`]),
    ...reasons.filter((one) => !one.isPermanent).map((one) => ifStopped(id, one.message)),
  ];
  const permanent = reasons
    .filter((one) => one.isPermanent)
    .map((one) => ifStopped(id, one.message));
  if (force === true || isMarked)
    return { steps, warnings: [...risks, ...permanent], obstacles: [] };
  const obstacles = risks.map((risk) => `${risk}. Use --force to continue anyway`);
  return { steps, warnings: permanent, obstacles };
}

function ifStopped(id: number, consequence: string): string {
  return `Node ${id} cannot stop safely. ${consequence}`;
}

function planOff(snapshot: ClusterSnapshot, id: number): OperationPlan {
  const broker = brokerOf(snapshot, id);
  const steps = broker?.isInMaintenance === true ? [`End maintenance mode of broker ${id}`] : [];
  if (broker?.state !== "live") {
    const warning = `Broker ${id} is down: run this command again after it has started`;
    return { steps, warnings: [warning], obstacles: [] };
  }
  const returning = ledByOthers(snapshot, id);
  if (returning.length > 0) {
    steps.push(`Return the leadership of ${partitionsText(returning)} once it is in sync`);
  }
  return { steps, warnings: [], obstacles: [] };
}

/** The partitions that prefer a broker as their leader, and have another. */
function ledByOthers({ partitions }: ClusterSnapshot, id: number): PartitionSnapshot[] {
  return partitions.filter(
    ({ replicas, leader, adding, offlineReplicas }) =>
      replicas[0] === id &&
      leader !== id &&
      leader !== null &&
      ![...adding, ...offlineReplicas].includes(id),
  );
}

function partitionsText(partitions: readonly PartitionSnapshot[]): string {
  return counted("partition", partitions.map(partitionName));
}

export async function executeMaintenance(
  context: OperationContext,
  { id, isOn }: MaintenancePlan,
): Promise<MaintenanceResult> {
  const { cluster, report } = context;
  const entry = { [MAINTENANCE_KEY]: `${id}` };
  const change = { type: "broker", name: "", [isOn ? "append" : "subtract"]: entry } as const;
  unwrap((await cluster.admin.alterConfigs([change])).get(change));
  await waitForSnapshot(context, (snapshot) =>
    brokerOf(snapshot, id)?.isInMaintenance === isOn
      ? undefined
      : `The brokers do not report the new value of ${MAINTENANCE_KEY}`,
  );
  report({ type: "step", message: `Maintenance mode of broker ${id} is ${isOn ? "on" : "off"}` });
  if (!isOn) await waitUntilInSync(context, id);
  const snapshot = await electPreferredLeaders(context, ({ leader, replicas }) =>
    isOn ? leader === id : replicas[0] === id,
  );
  const leaders = leaderCounts(snapshot);
  const kept = isOn ? snapshot.partitions.filter(({ leader }) => leader === id) : [];
  if (kept.length > 0) {
    const message = `Broker ${id} still leads ${partitionsText(kept)}: no other replica can`;
    report({ type: "warning", message });
  } else report({ type: "step", message: `Partitions led by broker ${id}: ${leaders[id]}` });
  return { leaders };
}

/** Catching up after a long maintenance takes as long as it takes, so there is no timeout. */
async function waitUntilInSync(context: OperationContext, id: number): Promise<void> {
  let total = 0;
  const pending = (snapshot: ClusterSnapshot): string | undefined => {
    if (brokerOf(snapshot, id)?.state !== "live") return undefined;
    const behind = ledByOthers(snapshot, id).filter(({ isr }) => !isr.includes(id)).length;
    if (behind === 0) return undefined;
    total = Math.max(total, behind);
    context.report({ type: "progress", unit: "partitions", done: total - behind, total });
    return `Broker ${id} is not in sync`;
  };
  await waitForSnapshot(context, pending, { timeoutMs: Infinity });
}
