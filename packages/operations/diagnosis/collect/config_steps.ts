// Section "config": what each broker goes by and where that was set, what topics have of their own,
// quotas, who has a password, and who may do what.

import {
  type Admin,
  BrokerRefused,
  type ConfigEntry,
  type TopicView,
  unwrap,
} from "@odradek/client";
import { RESOURCE_TYPES } from "@odradek/client/admin/configs";
import type { Link } from "@odradek/client/cluster/link";
import { throwIfRefused } from "@odradek/client/refused";
import { HIDDEN } from "@odradek/metadata/configs/parse";
import { mayBeSecretName } from "@odradek/metadata/configs/redaction/stray_lines";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { findHiddenConfigs } from "../../snapshot/hidden_topics.ts";
import type { ReportStep } from "./step.ts";
import { chunks, document, jsonLines } from "./lines.ts";
import {
  type LiveCluster,
  nodeName,
  nodeSource,
  onLink,
  type ReportedNode,
} from "./live_cluster.ts";

export interface ConfigStepsOptions {
  /** The access control lists as well, not only their number. */
  readonly withAcls: boolean;
}

const LIMIT_MS = 15_000;
const TOPICS_LIMIT_MS = 30_000;
const TOPICS_PER_REQUEST = 200;
const BRIEF_TOPICS_PER_REQUEST = 10_000;

/** By Kafka's numbers. */
const SOURCES: Readonly<Record<number, string>> = {
  1: "topic",
  2: "broker",
  3: "all brokers",
  4: "file",
  5: "default",
  6: "broker logger",
  7: "client metrics",
  8: "group",
};
const TOPIC_SOURCE = 1;
/** Findings need them, wherever they were set. */
const ALWAYS = ["min.insync.replicas"];

const COMMON = { section: "config", folder: "config/", limitMs: LIMIT_MS };

export function configSteps(live: LiveCluster, options: ConfigStepsOptions): ReportStep[] {
  const { withAcls } = options;
  const { admin, servers, nodes, isBrief = false } = live;
  const common = { ...COMMON, source: servers };
  return [
    ...nodes.map((node) => nodeStep(live, node)),
    {
      ...common,
      name: "all brokers",
      async collect(save) {
        await save("config/all-brokers.json", document(await brokerConfig(admin)));
      },
    },
    {
      ...common,
      name: "topics",
      state: { subjects: ["topic configs"] },
      isOfBrokers: true,
      limitMs: TOPICS_LIMIT_MS,
      async collect(save) {
        const topics = (await live.topics()).filter((one) => !isBrief || isReplicated(one));
        const denied = new Set((await findHiddenConfigs(live.cluster, topics))[0]?.names);
        const names = topics.map(({ name }) => name).filter((name) => !denied.has(name));
        await save("config/topics.jsonl", jsonLines(topicConfigs(admin, names, isBrief)));
      },
    },
    {
      ...common,
      name: "quotas",
      isOfBrokers: true,
      async collect(save) {
        await save("config/quotas.json", document(await quotas(admin)));
      },
    },
    {
      ...common,
      name: "users",
      isOfBrokers: true,
      async collect(save) {
        await save("config/users.json", document(await scramUsers(admin)));
      },
    },
    {
      ...common,
      name: "acls",
      async collect(save) {
        await save("config/acls.json", document(await rights(admin, withAcls)));
      },
    },
  ];
}

/** With one replica, `min.insync.replicas` has no effect. */
function isReplicated({ partitions }: TopicView): boolean {
  return partitions.some(({ replicas }) => replicas.length > 1);
}

function nodeStep(live: LiveCluster, node: ReportedNode): ReportStep {
  const { id, role, trouble } = node;
  return {
    ...COMMON,
    name: nodeName(node),
    source: nodeSource(node),
    state:
      role === "broker" ? { subjects: ["broker configs"], needs: ["DescribeConfigs"] } : undefined,
    async collect(save) {
      if (trouble !== undefined) throw new Error(trouble);
      const told =
        role === "broker"
          ? await brokerConfig(live.admin, id)
          : await onLink(live, node, (link) => controllerConfig(link, id));
      await save(`config/${role}-${id}.json`, document(told));
    },
  };
}

/** Who has a password for what; the passwords are never reported. */
async function scramUsers(admin: Admin): Promise<object[]> {
  const users = await admin.describeScramUsers();
  return users.map(({ user, credentials }) => ({
    user,
    mechanisms: credentials.map(({ mechanism }) => mechanism),
  }));
}

async function rights(admin: Admin, withAcls: boolean): Promise<object> {
  try {
    const acls = await admin.describeAcls();
    return withAcls ? { count: acls.length, acls } : { count: acls.length };
  } catch (error) {
    const isOpen = error instanceof BrokerRefused && error.error === "SECURITY_DISABLED";
    if (isOpen) return { count: 0, isOpen };
    throw error;
  }
}

async function quotas(admin: Admin): Promise<object[]> {
  const types = ["user", "client-id"] as const;
  const filters = [{ user: undefined }, { "client-id": undefined }, { ip: undefined }];
  const both = Object.fromEntries(types.map((type) => [type, undefined]));
  const found = await Promise.all([...filters, both].map((one) => admin.describeQuotas(one)));
  return found.flat();
}

async function brokerConfig(admin: Admin, id?: number) {
  const resource = { type: "broker", name: id === undefined ? "" : `${id}` } as const;
  const described = await admin.describeConfigs([resource]);
  return unwrap(described.get(resource)).map(setting);
}

/** Each controller knows only its own (KIP-919), and goes by the number of a broker for that. */
async function controllerConfig(link: Link, id: number) {
  const resourceType = RESOURCE_TYPES.broker;
  const resources = [{ resourceType, resourceName: `${id}`, configurationKeys: null }];
  const { results } = await link.ask(DescribeConfigs, { resources });
  const [told] = results;
  throwIfRefused(told?.errorCode ?? 0, told?.errorMessage);
  return (told?.configs ?? []).map((one) => setting({ ...one, source: one.configSource }));
}

async function* topicConfigs(admin: Admin, names: readonly string[], isBrief: boolean) {
  for (const some of chunks(names, isBrief ? BRIEF_TOPICS_PER_REQUEST : TOPICS_PER_REQUEST)) {
    const resources = some.map((name) => ({ type: "topic", name }) as const);
    const described = await admin.describeConfigs(resources, isBrief ? { keys: ALWAYS } : {});
    for (const resource of resources) {
      const own = unwrap(described.get(resource)).filter(
        ({ name, source }) => source === TOPIC_SOURCE || ALWAYS.includes(name),
      );
      yield { topic: resource.name, settings: own.map(setting) };
    }
  }
}

type ToldEntry = Pick<ConfigEntry, "name" | "value" | "source" | "isSensitive">;

function setting({ name, value, source, isSensitive }: ToldEntry) {
  // Kafka lists stray lines of a secret as unknown keys, whose values it hides.
  const isStray = isSensitive && mayBeSecretName(name, HIDDEN);
  return {
    name: isStray ? HIDDEN : name,
    value,
    source: SOURCES[source] ?? `${source}`,
    ...(isSensitive ? { isSensitive } : {}),
  };
}
