// Applies the rollback rules of metadata/extensions/table.ts to the state that a cluster has.

import { kindOf, nameOf } from "@odradek/metadata/extensions/keys";
import type { StateResource } from "@odradek/metadata/extensions/kind";
import type { ListedState } from "@odradek/metadata/extensions/listing";
import {
  rollbackProblem,
  unreadableMessage,
  unreadableRemedy,
} from "@odradek/metadata/extensions/messages";
import type { Finding } from "../../health/finding.ts";
import { counted } from "../../texts.ts";
import { migrationFinding } from "../codes.ts";
import type { MigrationFacts } from "../facts.ts";
import { effectiveConfigs } from "../nodes.ts";

export function stateFindings(facts: MigrationFacts): Finding[] {
  const listed = facts.extensionState ?? [];
  const states = [...listed, ...configuredState(facts)];
  return [
    ...(facts.extensionState === undefined ? [UNKNOWN_STATE] : []),
    ...listed.flatMap(unreadableFindings),
    ...ruleFindings(states.filter(({ problem }) => problem === undefined)),
  ];
}

const UNKNOWN_STATE = migrationFinding("unknown-state", {
  message: "Cannot read whether the cluster has tiered topics, mirrors or incomplete restores",
  remedy:
    "Run the command while all brokers respond, as a user with Describe and DescribeConfigs on " +
    "the cluster and all topics",
});

function unreadableFindings({ problem, ...address }: ListedState): Finding[] {
  if (problem === undefined) return [];
  const message = unreadableMessage({ ...address, problem });
  return [migrationFinding("unreadable-state", { message, remedy: unreadableRemedy(address) })];
}

function ruleFindings(states: readonly ListedState[]): Finding[] {
  const byKind = Map.groupBy(states, ({ resource, key }) => kindOf(resource, key));
  return [...byKind].flatMap(([kind, same]) => {
    if (kind === undefined) {
      const keys = counted("key", [...new Set(same.map(({ key }) => key))]);
      const message = `The cluster has state that this command does not know, in ${keys}`;
      return migrationFinding("unknown-state", {
        message,
        remedy: "Use the command of the brokers' release",
      });
    }
    const { rollback } = kind;
    if (rollback.effect === "none") return [];
    const names = [...new Set(same.map((state) => nameOf(kind, state)))].sort();
    const texts = { message: rollbackProblem(rollback, names), remedy: rollback.remedy };
    const severity = rollback.effect === "blocks" ? "error" : "warning";
    return { ...migrationFinding(rollback.code, texts), severity };
  });
}

/** The state in documented configs, which Kafka describes too, and a node's file can set. */
function configuredState({ nodes, topicConfigs, groupConfigs }: MigrationFacts): ListedState[] {
  const statesIn = (
    resource: StateResource,
    resourceName: string,
    configs: ReadonlyMap<string, string>,
  ): ListedState[] =>
    [...configs]
      .filter(([key, value]) => value.trim() !== "" && kindOf(resource, key) !== undefined)
      .map(([key]) => ({ resource, resourceName, key }));
  return [
    ...nodes.flatMap(({ details }) => statesIn("cluster", "", effectiveConfigs(details))),
    ...[...topicConfigs].flatMap(([name, configs]) => statesIn("topic", name, configs)),
    ...[...groupConfigs].flatMap(([name, configs]) => statesIn("group", name, configs)),
  ];
}
