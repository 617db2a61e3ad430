// Restores a cluster or one topic. Topics open last, when their group offsets and ACLs are in
// place. Every step can be repeated, so running it again resumes an interrupted restore.

import { unlessAborted } from "@odradek/base";
import { type OperationContext, OperationFailed } from "../operation.ts";
import { restoreGroups } from "./groups.ts";
import { findRestoreWork } from "./plan.ts";
import { type CreatedCopy, restoreRecords, type RestoreResult } from "./records.ts";
import { persist } from "./requests.ts";
import { changeConfigs } from "./resumed_configs.ts";
import { restoreAccess, restoreConfigs } from "./settings.ts";
import type { RestoreRequest } from "./source.ts";
import { createCopy } from "./topics.ts";

/** Throws OperationFailed if the plan has obstacles, or if an object is missing or damaged. */
export async function executeRestore(
  context: OperationContext,
  request: RestoreRequest,
): Promise<RestoreResult> {
  const { cluster, signal, report } = context;
  const step = (message: string): void => report({ type: "step", message });
  const work = await unlessAborted(findRestoreWork(context, request), signal);
  const { plan, topics, groups, settings } = work;
  if (plan.obstacles.length > 0) throw new OperationFailed(plan.obstacles.join("\n"));
  const total = topics.reduce((sum, { stored }) => sum + stored.partitions.length, 0);
  const created: CreatedCopy[] = [];
  let done = 0;
  for (const topic of topics) {
    const topicId = await createCopy(context, topic.creation);
    await persist(context, () => changeConfigs(cluster, topic));
    created.push({ ...topic, topicId });
    cluster.use(topic.name);
    done += topic.stored.partitions.length;
    report({ type: "progress", unit: "partitions", done, total });
  }
  cluster.invalidate();
  await restoreGroups(context, groups, new Map(created.map((one) => [one.name, one.topicId])));
  if (groups.length > 0) step("Restored the group offsets");
  if (settings !== undefined) {
    await restoreConfigs(context, settings);
    await restoreAccess(context, settings);
    step("Restored the cluster's settings");
  }
  return await restoreRecords(context, request, created);
}
