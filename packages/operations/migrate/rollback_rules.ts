// What Odradek may have stored or started that Kafka cannot take over.

import { unicodeSpaceProblem } from "@odradek/metadata";
import { POLICIES_KEY } from "@odradek/metadata/guards/policies";
import { counted, nodeNames } from "../texts.ts";
import { type MigrationFacts, ownTieredTopics, type ResourceConfigs } from "./facts.ts";
import { type MigrationFinding, mergedFindings } from "./finding.ts";

/** Topic configs that are new in Kafka 4.4. Older releases ignore them. */
const NEW_TOPIC_KEYS = /^(?:errors\.deadletterqueue\.|remote\.copy\.lag\.|max\.decompressed\.)/;

export function rollbackFindings(facts: MigrationFacts): MigrationFinding[] {
  return [
    tieringFindings,
    unreadableFindings,
    balancingFindings,
    policyFindings,
    ignoredFindings,
  ].flatMap((rule) => rule(facts));
}

function tieringFindings(facts: MigrationFacts): MigrationFinding[] {
  const topics = [...ownTieredTopics(facts)];
  if (topics.length === 0) return [];
  const message = `Kafka cannot read the remote segments of ${counted("tiered topic", topics)}`;
  const remedy = "Copy them to untiered topics, or disable tiering and give up the remote data";
  return [{ code: "tiered-topic", nodes: [], message, remedy }];
}

/** Releases up to 0.2.0 stored such values. */
function unreadableFindings(facts: MigrationFacts): MigrationFinding[] {
  const resources = [
    ...[...facts.topicConfigs].map(([name, configs]) => ({ name: `Topic ${name}`, configs })),
    ...[...facts.groupConfigs].map(([name, configs]) => ({ name: `Group ${name}`, configs })),
    ...facts.nodes.map(({ id, details }) => ({
      name: `Dynamic config of ${nodeNames([id])}`,
      configs: details?.dynamicConfigs ?? [],
    })),
  ];
  return resources.flatMap(({ name, configs }) =>
    [...configs].flatMap(([key, value]): MigrationFinding[] => {
      const problem = unicodeSpaceProblem(key, value);
      if (problem === undefined) return [];
      const remedy = "Set it again with `odradek configs --alter`";
      return [{ code: "unreadable-config", nodes: [], message: `${name}: ${problem}`, remedy }];
    }),
  );
}

/** A Kafka controller would never remove the throttles of the balancer's moves. */
function balancingFindings({ nodes }: MigrationFacts): MigrationFinding[] {
  const findings = nodes.flatMap(({ software, details }): MigrationFinding[] => {
    if (software !== "odradek" || details === undefined) return [];
    const configOf = (name: string): string =>
      (details.dynamicConfigs.get(name) ?? details.staticConfigs.get(name) ?? "").trim();
    const isOn = configOf("odradek.balancing.enable").toLowerCase() === "true";
    if (!isOn && configOf("odradek.balancing.state") === "") return [];
    const message = isOn
      ? "Continuous balancing is on (odradek.balancing.enable)"
      : "Continuous balancing has unfinished moves (odradek.balancing.state)";
    const remedy = "Turn it off, and wait until its moves have completed";
    return [{ code: "balancing", nodes: [], message, remedy }];
  });
  return mergedFindings(findings);
}

function policyFindings({ nodes }: MigrationFacts): MigrationFinding[] {
  const hasPolicies = nodes.some(
    ({ details }) =>
      details?.dynamicConfigs.get(POLICIES_KEY) ?? details?.staticConfigs.get(POLICIES_KEY),
  );
  if (!hasPolicies) return [];
  const message = `Kafka does not enforce ${POLICIES_KEY}`;
  const remedy = "Protect the topics with ACLs or policy classes";
  return [{ code: "odradek-config", nodes: [], message, remedy }];
}

function ignoredFindings({ groupConfigs, topicConfigs }: MigrationFacts): MigrationFinding[] {
  const having = (resources: ResourceConfigs, keys: RegExp): string[] =>
    [...resources]
      .filter(([, configs]) => [...configs.keys()].some((name) => keys.test(name)))
      .map(([name]) => name);
  const groups = having(groupConfigs, /^odradek\./);
  const topics = having(topicConfigs, NEW_TOPIC_KEYS);
  const effect = "it may drop them, or reject other config changes of the same";
  const ofGroups = {
    message: `Kafka ignores the odradek.* configs of ${counted("group", groups)}`,
    remedy: `Delete them first: ${effect} group`,
  };
  const ofTopics = {
    message: `Kafka 4.3 and older lack configs of ${counted("topic", topics)}`,
    remedy: `Delete them before a rollback to such a release: ${effect} topic`,
  };
  return [...(groups.length > 0 ? [ofGroups] : []), ...(topics.length > 0 ? [ofTopics] : [])].map(
    (texts) => ({ code: "odradek-config", nodes: [], ...texts }),
  );
}
