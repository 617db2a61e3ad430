// Everything that clients can read from a cluster, as JSON. Two brokers that serve the same files
// must return the same contents.

import { Admin, type Cluster, type ConfigResource, connect, unwrap } from "@odradek/client";
import { DescribeClientQuotas } from "@odradek/protocol/messages/describe_client_quotas";
import type { Json } from "@odradek/protocol/schema/json";
import { differences } from "../compatibility/replay/normalize.ts";
import { nameOf, partitionContents } from "./partition_contents.ts";
import { waitForEnds } from "./transactions/written_transactions.ts";

/** What a broker supports. Early releases lack some. */
export const ALL_FEATURES = { transactions: true, security: true, newGroups: true, schemas: true };
export type Features = typeof ALL_FEATURES;

/** Values by a name such as `topic orders` or `partition orders-0`. */
export type Contents = Record<string, unknown>;

const SOURCES = { topic: 1, static: 4, default: 5 } as const;

/** Timestamps and checksums of batches that were written after `sinceMs` are omitted. */
export async function readContents(
  addresses: string,
  { has = ALL_FEATURES, sinceMs = Infinity, resendsMarkers = false } = {},
): Promise<Contents> {
  await using cluster = connect(addresses);
  const admin = new Admin(cluster);
  const times = { sinceMs, resendsMarkers };
  const contents: Contents = {
    clusterId: (await admin.describeCluster()).clusterId,
    features: (await admin.apiVersions()).finalizedFeatures,
    ...(has.transactions && (await transactionsOf(admin))),
    ...(await groupsOf(admin)),
    ...(has.security && {
      acls: sorted(await admin.describeAcls()),
      users: (await admin.describeScramUsers()).map((one) => [one.user, sorted(one.credentials)]),
      quotas: await quotasOf(cluster),
    }),
  };
  const resources: ConfigResource[] = [
    ...["", "1"].map((name) => ({ type: "broker", name }) as const),
    ...(has.newGroups ? await admin.listConfigResources(["group", "client-metrics"]) : []),
  ];
  for (const { name, topicId, isInternal, partitions } of await admin.listTopics()) {
    const replicas = partitions.map((one) => one.replicas);
    contents[`topic ${name}`] = { topicId, isInternal, replicas };
    resources.push({ type: "topic", name });
    for (const { partition } of partitions) {
      const one = { topic: name, partition };
      contents[`partition ${nameOf(one)}`] = await partitionContents(cluster, one, times);
    }
  }
  for (const [{ type, name }, entries] of await admin.describeConfigs(resources)) {
    const dynamic = unwrap(entries).filter(({ source }) =>
      type === "topic"
        ? source === SOURCES.topic
        : source < SOURCES.static || source > SOURCES.default,
    );
    contents[`config ${type}:${name}`] = new Map(dynamic.map((one) => [one.name, one.value]));
  }
  return JSON.parse(jsonOf(contents));
}

export function assertSameContents(actual: Contents, expected: Contents): void {
  const found = differences(actual as Json, expected as Json);
  if (found.length > 0) throw new Error(`The contents differ:\n${found.join("\n")}`);
}

async function transactionsOf(admin: Admin): Promise<Contents> {
  await waitForEnds(admin);
  const ids = (await admin.listTransactions()).map((one) => one.transactionalId);
  const contents: Contents = {};
  for (const [id, outcome] of await admin.describeTransactions(ids)) {
    const { coordinator: _, partitions, ...transaction } = unwrap(outcome);
    contents[`transaction ${id}`] = { ...transaction, partitions: partitions.map(nameOf).sort() };
  }
  return contents;
}

async function groupsOf(admin: Admin): Promise<Contents> {
  const contents: Contents = {};
  for (const listed of await admin.listGroups()) {
    const id = listed.groupId;
    contents[`group ${id}`] = listed;
    if (listed.type === "share") {
      contents[`offsets ${id}`] = sorted(await admin.listShareGroupOffsets(id));
      continue;
    }
    contents[`offsets ${id}`] = sorted(await admin.listGroupOffsets(id));
    const { coordinator: _, ...group } = unwrap((await admin.describeGroups([id])).get(id));
    const members = group.members.map((member) => ({
      ...member,
      assignment: member.assignment.map(nameOf).sort(),
      targetAssignment: member.targetAssignment?.map(nameOf).sort(),
    }));
    contents[`members ${id}`] = { ...group, members };
  }
  return contents;
}

async function quotasOf(cluster: Cluster): Promise<object[]> {
  const all = await cluster.ask("any", DescribeClientQuotas, { components: [], strict: false });
  const entries = all.entries ?? [];
  return sorted(entries.map((one) => ({ entity: sorted(one.entity), values: sorted(one.values) })));
}

function sorted<T>(values: readonly T[]): T[] {
  return values.toSorted((a, b) => (jsonOf(a) < jsonOf(b) ? -1 : 1));
}

/** Maps become objects, and keys are sorted. */
function jsonOf(root: unknown): string {
  return JSON.stringify(root, (_, value: unknown) => {
    if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
    return Object.fromEntries((value instanceof Map ? [...value] : Object.entries(value)).sort());
  });
}
