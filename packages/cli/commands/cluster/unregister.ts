// odradek cluster unregister, and its guards against stranded replicas and votes.

import { Fault, reason } from "@odradek/base";
import type { Admin, Cluster } from "@odradek/client";
import { BrokerRefused } from "@odradek/client/refused";
import { strandedReplicas } from "@odradek/operations/decommission/unregister_check";
import { NO_QUORUM, unresponsiveIds } from "@odradek/operations/snapshot/unknown";
import { counted } from "@odradek/operations/texts";
import { Failure } from "../../failure.ts";
import { readUnknown, rejectUnknown, warnOfUnknown } from "../../operations/unknown.ts";
import type { Terminal } from "../../terminal.ts";

export interface UnregisterFlags {
  readonly id?: number;
  readonly force?: boolean;
  readonly allowUnknown?: boolean;
  readonly json?: boolean;
}

/**
 * Throws Failure if a last replica could go unnoticed. `force` accepts the loss of one anyway.
 * Controllers list no topics, which `replicaWarnings` reports.
 */
export async function checkUnknown(
  cluster: Cluster,
  { id = -1, force, allowUnknown = force }: UnregisterFlags,
  terminal: Terminal,
): Promise<void> {
  if (cluster.settings.ofControllers) return;
  const unknown = (await readUnknown(cluster)).filter(
    (one) => !unresponsiveIds([one]).includes(id),
  );
  if (unknown.includes(NO_QUORUM)) throw new Failure(NO_QUORUM.message);
  rejectUnknown(unknown, { allowUnknown });
  warnOfUnknown(unknown, terminal);
}

export async function unregister(
  admin: Admin,
  { id = -1, force = false, json }: UnregisterFlags,
  terminal: Terminal,
): Promise<void> {
  const warnings = [
    ...(await replicaWarnings(admin, id, force)),
    ...(await voteWarnings(admin, id)),
  ];
  await admin.unregisterBroker(id);
  if (json === true) terminal.print(JSON.stringify({ unregistered: id }));
  else terminal.print(`Broker ${id} is no longer registered.`);
  for (const warning of warnings) terminal.remark(`Warning: ${warning}`, "warning");
}

/** Throws Failure if the broker has the last replica of a partition, unless `force` is set. */
export async function replicaWarnings(admin: Admin, id: number, force: boolean): Promise<string[]> {
  const stranded = await strandedReplicas(admin, id).catch(causeOf);
  if (typeof stranded === "string") {
    return [
      `cannot check whether broker ${id} has the last replica of a partition: ${stranded}. ` +
        "odradek topics describe --unavailable-partitions lists offline partitions.",
    ];
  }
  const { partitions, lastReplicas, isRunning } = stranded;
  const warnings: string[] = [];
  if (lastReplicas.length > 0) {
    const last = `${id} has the last in-sync replica of ${counted("partition", lastReplicas)}`;
    if (!force) {
      const move = `move the replicas with odradek decommission ${id}`;
      const remedy = isRunning
        ? `It is running: ${move}, or stop it and use --force to drop them`
        : `Start it and ${move}, or use --force to drop them`;
      throw new Failure(`Broker ${last}. ${remedy}`);
    }
    warnings.push(`broker ${last}. They are offline until it starts again with its data.`);
  }
  if (partitions.length > lastReplicas.length) {
    const last = new Set(lastReplicas);
    const names = counted(
      "partition",
      partitions.filter((name) => !last.has(name)),
    );
    warnings.push(
      `broker ${id} is still a replica of ${names}, which stay under-replicated. ` +
        `odradek decommission ${id} replaces these replicas.`,
    );
  }
  return warnings;
}

async function voteWarnings(admin: Admin, id: number): Promise<string[]> {
  const quorum = await admin.describeQuorum().catch(causeOf);
  if (typeof quorum === "string") return [`cannot check whether node ${id} is a voter: ${quorum}`];
  if (!quorum.voters.some((voter) => voter.id === id)) return [];
  return [
    `node ${id} is still a voter, and counts as a failed controller while it is down. ` +
      `odradek decommission ${id} removes its vote.`,
  ];
}

/** A check that fails must not block the command: it works with Alter on the cluster alone. */
function causeOf(error: unknown): string {
  if (!(error instanceof Fault || error instanceof BrokerRefused)) throw error;
  return reason(error);
}
