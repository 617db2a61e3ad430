// Cancels a decommission. Replicas that have moved stay where they are.

import { unwrap } from "@odradek/client";
import { cancelMoves } from "../balance/execute.ts";
import { NO_ACTIVE_CONTROLLER } from "../health/can_stop.ts";
import type { OperationContext, OperationPlan } from "../operation.ts";
import {
  brokerOf,
  type ClusterSnapshot,
  overridableUnknown,
  partitionName,
} from "../snapshot/snapshot.ts";
import { withUnknown } from "../snapshot/unknown.ts";
import { waitForSnapshot } from "../snapshot/wait.ts";
import { counted } from "../texts.ts";
import { CORDON_KEY } from "./execute.ts";

export interface DecommissionCancelPlan extends OperationPlan {
  readonly id: number;
  readonly isCordoned: boolean;
  readonly reassignments: readonly { readonly topic: string; readonly partition: number }[];
}

export function planCancel(snapshot: ClusterSnapshot, id: number): DecommissionCancelPlan {
  const broker = brokerOf(snapshot, id);
  const isCordoned = broker?.isCordoned === true;
  const reassignments = snapshot.partitions
    .filter(({ removing }) => removing.includes(id))
    .map(({ topic, partition }) => ({ topic, partition }));
  const names = counted("partition", reassignments.map(partitionName));
  const steps = [
    ...(reassignments.length > 0 ? [`Cancel the reassignment of ${names}`] : []),
    ...(isCordoned ? [`Uncordon broker ${id}`] : []),
  ];
  const obstacles = [
    ...(snapshot.quorum === null ? [NO_ACTIVE_CONTROLLER] : []),
    ...(broker === undefined ? [`There is no broker ${id}`] : []),
  ];
  const isDown = broker !== undefined && broker.state !== "live";
  const warnings = isDown
    ? [`Broker ${id} is down: to uncordon it, start it and cancel again`]
    : [];
  const { clusterId } = snapshot;
  const plan = { clusterId, id, isCordoned, reassignments, steps, warnings, obstacles };
  return withUnknown(plan, overridableUnknown(snapshot), { allowUnknown: true });
}

export async function executeCancel(
  context: OperationContext,
  { id, isCordoned, reassignments }: DecommissionCancelPlan,
): Promise<{ readonly cancelled: number }> {
  const result = await cancelMoves(context, reassignments);
  if (!isCordoned) return result;
  const change = { type: "broker", name: `${id}`, unset: [CORDON_KEY] } as const;
  unwrap((await context.cluster.admin.alterConfigs([change])).get(change));
  await waitForSnapshot(context, (snapshot) =>
    brokerOf(snapshot, id)?.isCordoned === true
      ? `Broker ${id} is still cordoned: remove ${CORDON_KEY} from its properties file`
      : undefined,
  );
  return result;
}
