// Holds the point from which a topic is replaced. Otherwise it could expire after the existing
// topic was deleted, especially since the point that saves that topic ages all others.

import { reason } from "@odradek/base";
import { describeBackups, holdBackup } from "../backup/backups.ts";
import { type OperationContext, OperationFailed } from "../operation.ts";
import type { RestoreRequest } from "./source.ts";

/** Does nothing for a point of another cluster. Throws OperationFailed if the point has expired. */
export async function holdSource(
  { cluster }: OperationContext,
  { source: { point }, topic, as = topic, discardWrites }: RestoreRequest,
): Promise<void> {
  if (point.clusterId !== cluster.view.clusterId) return;
  const { id, startedMs } = point.summary;
  const own = (await describeBackups(cluster))?.points.find((one) => one.id === id);
  if (own?.startedMs === startedMs) await holdBackup(cluster, id, { holder: as });
  if (own !== undefined || discardWrites === true) return;
  const remedy = "Select another --point: see odradek backup list";
  throw new OperationFailed(`This cluster no longer lists point ${id}. ${remedy}`);
}

/** Also releases the hold of an interrupted run. A failure is reported as a warning. */
export async function releaseSource(
  { cluster, report }: OperationContext,
  { source: { point }, topic = "", as = topic }: RestoreRequest,
): Promise<void> {
  if (point.clusterId !== cluster.view.clusterId) return;
  const { id } = point.summary;
  try {
    const own = (await describeBackups(cluster))?.points.find((one) => one.id === id);
    if (own?.holders.includes(as)) await holdBackup(cluster, id, { holder: as, release: true });
  } catch (error) {
    const remedy = `Run odradek backup hold ${id} --release`;
    report({ type: "warning", message: `Point ${id} is still held: ${reason(error)}. ${remedy}` });
  }
}
