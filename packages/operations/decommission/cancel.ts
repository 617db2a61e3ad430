// Cancels a decommission, wherever it runs. Replicas that have moved stay where they are.

import { cancelMoves } from "../balance/execute.ts";
import { NO_ACTIVE_CONTROLLER } from "../health/can_stop.ts";
import { endIntents, intentAssumptions, type RecordedIntent } from "../intent.ts";
import { type OperationContext, OperationFailed, type OperationPlan } from "../operation.ts";
import { readSnapshot } from "../snapshot/read.ts";
import {
  brokerOf,
  type ClusterSnapshot,
  overridableUnknown,
  partitionName,
} from "../snapshot/snapshot.ts";
import { withUnknown } from "../snapshot/unknown.ts";
import { waitForSnapshot } from "../snapshot/wait.ts";
import { counted } from "../texts.ts";
import { CORDON_KEY, uncordon } from "./execute.ts";
import { readDecommissionIntents } from "./plan.ts";

export interface DecommissionCancelPlan extends OperationPlan {
  readonly id: number;
  readonly isRegistered: boolean;
  readonly isCordoned: boolean;
  readonly reassignments: readonly { readonly topic: string; readonly partition: number }[];
}

export async function readCancelPlan(
  { cluster, signal }: OperationContext,
  id: number,
): Promise<DecommissionCancelPlan> {
  const intents = await readDecommissionIntents(cluster, id);
  return planCancel(await readSnapshot(cluster, { withSizes: false, signal }), id, intents);
}

export function planCancel(
  snapshot: ClusterSnapshot,
  id: number,
  intents: readonly RecordedIntent[] = [],
): DecommissionCancelPlan {
  const broker = brokerOf(snapshot, id);
  const isCordoned = broker?.isCordoned === true;
  const reassignments = snapshot.partitions
    .filter(({ removing }) => removing.includes(id))
    .map(({ topic, partition }) => ({ topic, partition }));
  const names = counted("partition", reassignments.map(partitionName));
  const steps = [
    ...(intents.length > 0 ? [`End the decommission of node ${id}`] : []),
    ...(reassignments.length > 0 ? [`Cancel the reassignment of ${names}`] : []),
    ...(isCordoned ? [`Uncordon broker ${id}`] : []),
  ];
  const isRegistered = broker !== undefined;
  const obstacles = [
    ...(snapshot.quorum === null ? [NO_ACTIVE_CONTROLLER] : []),
    ...(isRegistered || intents.length > 0 ? [] : [`There is no broker ${id}`]),
  ];
  const warnings =
    isRegistered && broker.state !== "live"
      ? [`Broker ${id} is down: to uncordon it, start it and cancel again`]
      : [];
  const assumptions = {
    [`broker ${id}`]: isRegistered ? "registered" : "unregistered",
    ...intentAssumptions(intents),
  };
  const node = { clusterId: snapshot.clusterId, id, isRegistered, isCordoned };
  const plan = { ...node, reassignments, steps, warnings, obstacles, assumptions };
  return withUnknown(plan, overridableUnknown(snapshot), { allowUnknown: true });
}

export async function executeCancel(
  context: OperationContext,
  { id, isRegistered, isCordoned }: DecommissionCancelPlan,
): Promise<{ readonly cancelled: number }> {
  const intents = await readDecommissionIntents(context.cluster, id);
  await endIntents(context, intents);
  // The run has continued since the plan was made.
  const snapshot = await waitForSnapshot(context, () => undefined);
  const broker = brokerOf(snapshot, id);
  if (isRegistered && broker === undefined) {
    throw new OperationFailed(`Broker ${id} was unregistered first: start it to register it again`);
  }
  const result = await cancelMoves(context, planCancel(snapshot, id).reassignments);
  if (broker?.state !== "live" || (!isCordoned && intents.length === 0)) return result;
  await uncordon(context.cluster, id);
  await waitForSnapshot(context, (next) =>
    brokerOf(next, id)?.isCordoned === true
      ? `Broker ${id} is still cordoned: remove ${CORDON_KEY} from its properties file`
      : undefined,
  );
  return result;
}
