// The actions of kafka-client-metrics, with its output.

import { randomUuid } from "@odradek/base";
import { BrokerRefused, type Cluster, unwrap } from "@odradek/client";
import { readSubscription } from "@odradek/metadata/metrics_subscription";
import { CLIENT_METRICS_CONFIGS } from "@odradek/metadata/configs/catalogue";
import { Failure } from "../failure.ts";
import type { Terminal } from "../terminal.ts";

export interface SubscriptionFlags {
  readonly name?: string;
  readonly generateName?: boolean;
  readonly metrics?: readonly string[];
  readonly interval?: string;
  readonly match?: readonly string[];
  readonly json?: boolean;
}

type SubscriptionAction = (
  cluster: Cluster,
  flags: SubscriptionFlags,
  terminal: Terminal,
) => Promise<void>;

const type = "client-metrics" as const;

export const alterSubscription: SubscriptionAction = async (cluster, flags, terminal) => {
  if ((flags.name !== undefined) === (flags.generateName === true)) {
    throw new Failure("One of --name or --generate-name must be specified with --alter.");
  }
  const { name = randomUuid(cluster.random), interval, metrics, match } = flags;
  const given = { "interval.ms": interval, metrics: metrics?.join(), match: match?.join() };
  const entries = Object.entries(given);
  const set = new Map(entries.flatMap(([key, value]) => (value ? [[key, value] as const] : [])));
  const unset = entries.filter(([, value]) => value === "").map(([key]) => key);
  if (set.size + unset.length === 0) {
    throw new Failure("alter needs at least one of --metrics, --interval and --match");
  }
  if (
    set
      .get("match")
      ?.split(",")
      .some((selector) => !selector.includes("="))
  ) {
    throw new Failure("Invalid --match: expected key=regex,…; a regex cannot contain a comma");
  }
  const { problem, prefixes } = readSubscription(set);
  if (problem !== undefined) throw new Failure(`Invalid --match: ${problem}`);
  const glob = prefixes.find((prefix) => prefix !== "*" && prefix.includes("*"));
  if (glob !== undefined) {
    throw new Failure(`${glob} matches no metric: --metrics takes prefixes, or * alone`);
  }
  if (metrics === undefined && (await isMissing(cluster, name))) {
    terminal.remark("The subscription requests nothing until you set --metrics", "warning");
  }
  const change = { type, name, set: Object.fromEntries(set), unset };
  unwrap((await cluster.admin.alterConfigs([change])).get(change));
  const text = `Altered client metrics config for ${name}.`;
  terminal.print(flags.json ? JSON.stringify({ altered: name }) : text);
};

export const deleteSubscription: SubscriptionAction = async (cluster, { name, json }, terminal) => {
  if (name === undefined) {
    throw new Failure("A client metrics resource name must be specified with --delete.");
  }
  const change = { type, name, unset: Object.keys(CLIENT_METRICS_CONFIGS) };
  if (await isMissing(cluster, name)) terminal.remark(missing(name), "warning");
  unwrap((await cluster.admin.alterConfigs([change])).get(change));
  const text = `Deleted client metrics config for ${name}.`;
  terminal.print(json ? JSON.stringify({ deleted: name }) : text);
};

export const listSubscriptions: SubscriptionAction = async (cluster, { json }, terminal) => {
  const names = await namesOf(cluster);
  terminal.print(json ? JSON.stringify(names) : names);
};

export const describeSubscriptions: SubscriptionAction = async (cluster, flags, terminal) => {
  const names = (await namesOf(cluster)).filter((name) => name === (flags.name ?? name));
  if (flags.name !== undefined && names.length === 0 && !flags.json) {
    return terminal.print(missing(flags.name));
  }
  const described = await cluster.admin.describeConfigs(names.map((name) => ({ type, name })));
  const all = [...described].map(([{ name }, entries]) => ({
    name,
    configs: Object.fromEntries(unwrap(entries).map((entry) => [entry.name, entry.value])),
  }));
  if (flags.json) return terminal.print(JSON.stringify(all));
  for (const { name, configs } of all) {
    terminal.print(`Client metrics configs for ${name} are:`);
    for (const [key, value] of Object.entries(configs)) terminal.print(`  ${key}=${value}`);
  }
};

async function namesOf({ admin }: Cluster): Promise<string[]> {
  return (await admin.listConfigResources([type])).map(({ name }) => name).sort();
}

/** Only for warnings, so it is false without DescribeConfigs. */
async function isMissing(cluster: Cluster, name: string): Promise<boolean> {
  try {
    return !(await namesOf(cluster)).includes(name);
  } catch (error) {
    if (error instanceof BrokerRefused) return false;
    throw error;
  }
}

function missing(name: string): string {
  return `The client metric resource ${name} doesn't exist and doesn't have dynamic config.`;
}
