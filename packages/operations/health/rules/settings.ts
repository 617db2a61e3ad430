// Broker configs that differ between brokers, disable a guard, or block producers.

import { brokerDefinition } from "@odradek/metadata/configs/catalogue";
import { EXEMPT_KEY } from "@odradek/metadata/guards/check";
import { isTinySizeLimit } from "../../assessment/mistakes/limits.ts";
import { COMMANDS, quoted } from "../../commands.ts";
import type { ToldSetting } from "../../diagnosis/facts/facts.ts";
import type { FindingFields } from "../finding.ts";
import type { Rule } from "../rule.ts";

/** What each node has of its own: its place, its roles, its disks, its certificate. */
const OWN = new RegExp(
  "^(node\\.id|broker\\.id|broker\\.rack|process\\.roles|log\\.dirs?|metadata\\.log\\.dir|" +
    "(advertised\\.|controller\\.)?listener.*|advertised\\..*|.*ssl\\.(key|trust)store\\..*|" +
    "odradek\\.(reactors|metrics\\..*|format\\..*)|controller\\.quorum\\.auto\\.join\\.enable|" +
    "odradek\\.(audit\\.log\\.dir|console\\..*|schema\\.registry\\.(listener|tls\\.file))|" +
    "num\\..*threads.*|.*\\.(jaas\\.config|password))$",
);

/** A decommission or a reassignment sets these on single brokers. */
const SET_BY_OPERATIONS = new RegExp(
  "^(cordoned\\.log\\.dirs|(leader|follower)\\.replication\\.throttled\\.rate|" +
    "replica\\.alter\\.log\\.dirs\\.io\\.max\\.bytes\\.per\\.second)$",
);

export const differentSettings: Rule = ({ brokerSettings }) => {
  if (brokerSettings.size < 2) return [];
  const byName = Map.groupBy(
    [...brokerSettings].flatMap(([node, settings]) => settings.map((one) => ({ node, ...one }))),
    ({ name }) => name,
  );
  return [...byName].flatMap(([name, some]): FindingFields[] => {
    if (OWN.test(name) || SET_BY_OPERATIONS.test(name)) return [];
    const byValue = Map.groupBy(some, ({ value }) => value);
    if (byValue.size < 2) return [];
    const told = [...byValue].map(([value, nodes]) => {
      const ids = nodes.map(({ node }) => node).join(", ");
      return `${value === "" ? "nothing" : value} on ${ids}`;
    });
    return [
      {
        severity: "warning",
        subject: name,
        message: `it differs between brokers: ${told.join("; ")}`,
        sinceMs: null,
        remedy: differenceRemedy(name, some),
        files: [...brokerSettings.keys()].map((node) => `config/broker-${node}.json`),
      },
    ];
  });
};

type BrokerSetting = ToldSetting & { readonly node: string };

/** The override of a broker takes precedence over a cluster-wide value, so it must go first. */
function differenceRemedy(name: string, settings: readonly BrokerSetting[]): string {
  const overrides = settings.filter(({ source }) => source === "broker");
  if (overrides.length > 0) {
    const commands = overrides.map(({ node }) => quoted(COMMANDS.deleteBrokerConfig(node, name)));
    return `unless that is intended, remove the override with ${commands.join(" and ")}`;
  }
  const inFiles = "use the same value in every configuration file, and restart the changed brokers";
  const byValue = [...Map.groupBy(settings, ({ value }) => value)];
  const [[value] = []] = byValue.sort(([, a], [, b]) => b.length - a.length);
  if (brokerDefinition(name)?.scope !== "both" || !value) return inFiles;
  const command = quoted(COMMANDS.setClusterConfig(name, value));
  return `${inFiles}; or set one value for all brokers, such as the most common: ${command}`;
}

/** An exemption is meant for one change, and is easily forgotten. */
export const guardExemptions: Rule = ({ brokerSettings }) => {
  const found = [...brokerSettings].flatMap(([node, settings]) =>
    settings.flatMap(({ name, value }) => (name === EXEMPT_KEY && value ? { node, value } : [])),
  );
  return [...Map.groupBy(found, ({ value }) => value)].map(([value, nodes]) => ({
    severity: "warning",
    subject: EXEMPT_KEY,
    message: `no guard or topic policy protects ${value}`,
    sinceMs: null,
    remedy:
      "remove the key from the configuration files, or run " +
      quoted(COMMANDS.deleteClusterConfig(EXEMPT_KEY)),
    files: nodes.map(({ node }) => `config/broker-${node}.json`),
  }));
};

export const tinyMessageLimits: Rule = ({ brokerSettings }) =>
  [...brokerSettings].flatMap(([node, settings]) =>
    settings
      .filter(({ name, value }) => isTinySizeLimit(name, value ?? ""))
      .map(({ name, value, source }) => ({
        severity: "warning",
        subject: `broker ${node}`,
        message: `with ${name}=${value}, in bytes, it rejects nearly all records`,
        sinceMs: null,
        remedy:
          source === "broker"
            ? `run ${quoted(COMMANDS.deleteBrokerConfig(node, name))}`
            : `raise it, for example with ${quoted(COMMANDS.setClusterConfig(name, "1MiB"))}`,
        files: [`config/broker-${node}.json`],
      })),
  );

const CLEANUP_KEY = "odradek.log.cleanup.enable";

/** An old primary starts without cleanup, and the failback does not turn it on again. */
export const disabledCleanup: Rule = ({ brokerSettings }) =>
  [...brokerSettings]
    .filter(([, all]) => all.some(({ name, value }) => name === CLEANUP_KEY && value === "false"))
    .map(([node]) => ({
      severity: "warning",
      subject: `broker ${node}`,
      message: "retention and compaction are off, so its disks fill up",
      sinceMs: null,
      remedy: `after the failback, remove ${CLEANUP_KEY}=false and restart the broker`,
      files: [`config/broker-${node}.json`],
    }));
