// The warning of `cluster unregister` about partitions whose only replica is on that broker.

import { Fault, reason } from "@odradek/base";
import type { Admin } from "@odradek/client";
import { BrokerRefused } from "@odradek/client/refused";

const NAMES_MAX = 10;

/** Undefined if there is no such partition. A failed check is a warning too, not an error. */
export async function soleReplicaWarning(admin: Admin, id: number): Promise<string | undefined> {
  let names: string[];
  try {
    names = (await admin.listTopics()).flatMap(({ name, partitions }) =>
      partitions
        .filter(({ replicas }) => replicas.length === 1 && replicas[0] === id)
        .map(({ partition }) => `${name}-${partition}`),
    );
  } catch (error) {
    if (!(error instanceof Fault || error instanceof BrokerRefused)) throw error;
    return uncheckedWarning(id, reason(error));
  }
  if (names.length === 0) return undefined;
  const listed = names.slice(0, NAMES_MAX).join(", ");
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : "";
  return (
    `Warning: broker ${id} has the only replica of ${listed}${more}. ` +
    "These partitions are offline until it starts again with its data; if that is lost, delete " +
    "and recreate their topics."
  );
}

export function uncheckedWarning(id: number, cause: string): string {
  return (
    `Warning: cannot check whether broker ${id} has the only replica of a partition: ${cause}. ` +
    "odradek topics --describe --unavailable-partitions lists offline partitions."
  );
}
