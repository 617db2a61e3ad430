// Calls the console's group routes in process.

import { SessionPlans } from "@odradek/console/server/plans";
import { ClusterReadings } from "@odradek/console/server/readings/cluster_readings";
import { GroupReadings } from "@odradek/console/server/readings/group_readings";
import type { RouteContext } from "@odradek/console/server/route";
import type { ToolsBench } from "./bench.ts";

/** The routes for groups use only these parts of a session. */
export function consoleOf({ cluster }: ToolsBench): RouteContext {
  const session = { plans: new SessionPlans(cluster), schemas: { decoder: () => undefined } };
  const options = { connectionFlags: [] as readonly string[] };
  const [readings, groupReadings] = [new ClusterReadings(cluster), new GroupReadings(cluster)];
  const { signal } = new AbortController();
  return { cluster, readings, groupReadings, session, options, signal } as unknown as RouteContext;
}

export async function executePlan(
  { session, cluster, signal }: RouteContext,
  { planId }: { readonly planId: string | null },
): Promise<void> {
  const task = await session.plans.take(planId ?? "");
  await task.run({ cluster, signal, report: () => undefined });
}
