// What Odradek may have stored or started that Kafka cannot take over.

import { unicodeSpaceProblem } from "@odradek/metadata";
import type { Finding } from "../../health/finding.ts";
import { counted, nodeNames } from "../../texts.ts";
import { migrationFinding } from "../codes.ts";
import type { MigrationFacts } from "../facts.ts";
import { groupAclFindings, userNameFindings } from "./identities.ts";
import { serviceFindings } from "./services.ts";
import { settingFindings } from "./settings.ts";
import { stateFindings } from "./state.ts";

/** Topic configs that are new in Kafka 4.4. Older releases ignore them. */
const NEW_TOPIC_KEYS = /^(?:errors\.deadletterqueue\.|remote\.copy\.lag\.|max\.decompressed\.)/;

export function rollbackFindings(facts: MigrationFacts): Finding[] {
  return [
    stateFindings,
    unicodeSpaceFindings,
    settingFindings,
    groupAclFindings,
    userNameFindings,
    newConfigFindings,
    serviceFindings,
  ].flatMap((rule) => rule(facts));
}

/** Releases up to 0.2.0 stored such values. */
function unicodeSpaceFindings(facts: MigrationFacts): Finding[] {
  const resources = [
    ...[...facts.topicConfigs].map(([name, configs]) => ({ name: `Topic ${name}`, configs })),
    ...[...facts.groupConfigs].map(([name, configs]) => ({ name: `Group ${name}`, configs })),
    ...facts.nodes.map(({ id, details }) => ({
      name: `Dynamic config of ${nodeNames([id])}`,
      configs: details?.dynamicConfigs ?? [],
    })),
  ];
  return resources.flatMap(({ name, configs }) =>
    [...configs].flatMap(([key, value]): Finding[] => {
      const problem = unicodeSpaceProblem(key, value);
      if (problem === undefined) return [];
      const remedy = "Set it again with `odradek configs alter`";
      return [migrationFinding("unreadable-config", { message: `${name}: ${problem}`, remedy })];
    }),
  );
}

function newConfigFindings({ topicConfigs }: MigrationFacts): Finding[] {
  const topics = [...topicConfigs]
    .filter(([, configs]) => [...configs.keys()].some((key) => NEW_TOPIC_KEYS.test(key)))
    .map(([name]) => name);
  if (topics.length === 0) return [];
  const message = `Kafka 4.3 and older lack configs of ${counted("topic", topics)}`;
  const remedy =
    "Delete them before a rollback to such a release: it may drop them, or reject other config " +
    "changes of the same topic";
  return [migrationFinding("odradek-config", { message, remedy })];
}
