// The messages about extension state that nodes and tools share. None has a final period.

import { kindOf, type StateAddress } from "./keys.ts";
import type { RollbackRule } from "./kind.ts";

export interface UnreadableState extends StateAddress {
  readonly problem: string;
}

const NAMES_MAX = 3;

export function unreadableMessage({
  resource,
  resourceName,
  key,
  problem,
}: UnreadableState): string {
  const owner = resource === "cluster" ? "the cluster" : `${resource} ${resourceName}`;
  const effect = kindOf(resource, key)?.ifUnreadable?.effect ?? "It is kept, and has no effect";
  return `Cannot read the config ${key} of ${owner}: ${problem}. ${effect}`;
}

export function unreadableRemedy({ resource, resourceName, key }: StateAddress): string {
  const repair = kindOf(resource, key)?.ifUnreadable?.repair ?? "delete it";
  const entity =
    resource === "cluster"
      ? "brokers --entity-default"
      : `${resource}s --entity-name ${resourceName}`;
  return (
    `If a newer release wrote it, run that release. Otherwise ${repair} ` +
    `(\`odradek configs alter --entity-type ${entity}\`)`
  );
}

export function rollbackProblem({ problem, noun }: RollbackRule, names: readonly string[]): string {
  if (noun === undefined) return problem;
  const shown = names.slice(0, NAMES_MAX).join(", ") + (names.length > NAMES_MAX ? ", …" : "");
  return `${problem} ${names.length} ${noun}${names.length === 1 ? "" : "s"} (${shown})`;
}

/** For the step that creates state that blocks a rollback. */
export function rollbackNotice(rule: RollbackRule, names: readonly string[]): string {
  const problem = rollbackProblem(rule, names);
  return `This change blocks a rollback to Kafka: ${problem}. Before a rollback: ${rule.remedy}`;
}
