// An incomplete topic has the configs of the run that created it, and any later changes. A resumed
// restore reads them to assess retention, and applies its own overrides before the topic opens.

import { BrokerRefused, type Cluster, unwrap } from "@odradek/client";
import { CONFIG_SOURCES } from "@odradek/metadata/configs/describe";
import type { RestoreFindings } from "./source.ts";

type Configs = ReadonlyMap<string, string>;

export interface ResumedConfigs {
  /** The topic's own configs when it opens. */
  readonly configs: Configs;
  /** The overrides that the topic does not have yet. */
  readonly changes: Configs;
}

/** `planned` are the configs of a new copy. They are assumed if the actual ones may not be read. */
export async function planResumedConfigs(
  cluster: Cluster,
  { name, planned, overrides }: { name: string; planned: Configs; overrides: Configs },
  { obstacles }: RestoreFindings,
): Promise<ResumedConfigs> {
  const current = await cluster.persist(() => readOwnConfigs(cluster, name));
  const changes = new Map([...overrides].filter(([key, value]) => current?.get(key) !== value));
  try {
    await cluster.persist(() => changeConfigs(cluster, { name, changes }, { validateOnly: true }));
  } catch (error) {
    if (!(error instanceof BrokerRefused) || error.isRetriable) throw error;
    const problem = error.error === DENIED ? "that needs AlterConfigs on it" : error.message;
    obstacles.push(`Cannot apply --topic-config to the incomplete topic ${name}: ${problem}`);
  }
  return { configs: new Map([...(current ?? planned), ...changes]), changes };
}

const DENIED = "TOPIC_AUTHORIZATION_FAILED";

/** Undefined without DescribeConfigs on the topic. */
async function readOwnConfigs({ admin }: Cluster, name: string): Promise<Configs | undefined> {
  const [outcome] = (await admin.describeConfigs([{ type: "topic", name }])).values();
  if (outcome instanceof BrokerRefused && outcome.error === DENIED) return undefined;
  const own = unwrap(outcome).filter(({ source }) => source === CONFIG_SOURCES.topic);
  return new Map(own.map((one) => [one.name, one.value ?? ""]));
}

export async function changeConfigs(
  { admin }: Cluster,
  { name, changes }: { readonly name: string; readonly changes: Configs },
  options = { validateOnly: false },
): Promise<void> {
  if (changes.size === 0) return;
  const set = Object.fromEntries(changes);
  (await admin.alterConfigs([{ type: "topic", name, set }], options)).forEach(unwrap);
}
