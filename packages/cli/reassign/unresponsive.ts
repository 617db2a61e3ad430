// Brokers that do not respond but are not fenced. The controller still counts their replicas as in
// sync, so it would complete a reassignment that leaves a partition only on them.

import type { Cluster, Reassignment } from "@odradek/client";
import {
  type Unknown,
  unresponsiveBroker,
  unresponsiveIds,
} from "@odradek/operations/snapshot/unknown";
import { readUnresponsive, rejectUnknown, warnOfUnknown } from "../operations/unknown.ts";
import type { ReassignContext } from "./flags.ts";
import { nameOf, type PlacedPartition } from "./placement.ts";

const UNCHECKED: Unknown = {
  subject: "brokers",
  cause: "response",
  names: [],
  message: "Checking the brokers of the remaining replicas needs --bootstrap-server",
};

/** The quorum needs no check: every action first lists the reassignments at the controller. */
export async function findUnresponsive(cluster: Cluster): Promise<number[]> {
  return cluster.settings.ofControllers ? [] : unresponsiveIds(await readUnresponsive(cluster));
}

/** Warns of unresponsive brokers. For a `required` one it throws, without --allow-unknown. */
export async function checkBrokers(
  { cluster, unresponsive, flags, terminal }: ReassignContext,
  required: readonly number[] = [],
): Promise<void> {
  if (cluster.settings.ofControllers && required.length > 0) rejectUnknown([UNCHECKED], flags);
  const ids = await unresponsive();
  rejectUnknown(ids.filter((id) => required.includes(id)).map(unresponsiveBroker), flags);
  warnOfUnknown(ids.map(unresponsiveBroker), terminal);
}

/** The current and target brokers of the partitions that lose a replica. */
export function requiredToExecute(
  current: readonly PlacedPartition[],
  wanted: readonly PlacedPartition[],
): number[] {
  const targets = new Map(wanted.map((one) => [nameOf(one), one.replicas]));
  return current.flatMap((one) => {
    const target = targets.get(nameOf(one)) ?? one.replicas;
    return one.replicas.every((id) => target.includes(id)) ? [] : [...one.replicas, ...target];
  });
}

/** A cancellation deletes the new replicas, and so relies on the original ones. */
export function requiredToCancel(moves: readonly Reassignment[]): number[] {
  return moves.flatMap(({ replicas, adding }) =>
    adding.length === 0 ? [] : replicas.filter((id) => !adding.includes(id)),
  );
}

/** The brokers to send requests to. With --allow-unknown, an unresponsive one counts as down. */
export async function liveBrokers(context: ReassignContext): Promise<number[]> {
  const { admin, flags, unresponsive } = context;
  const ids = (await admin.describeCluster()).nodes.map(({ id }) => id).sort((a, b) => a - b);
  const down = flags.allowUnknown === true ? await unresponsive() : [];
  return ids.filter((id) => !down.includes(id));
}
