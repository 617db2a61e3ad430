// What findings are drawn from: the files of a report, read once. What is missing in the report is
// empty here.

import type { DescribedLogDir, DescribedTransaction, TopicPartition } from "@odradek/client";
import type { PartitionLag } from "../../groups/lag.ts";
import type { Way } from "../../doctor/way.ts";
import type { Unknown } from "../../snapshot/unknown.ts";
import type { FeatureFacts } from "../collect/feature_steps.ts";
import type { ReportContent } from "./content.ts";
import { MANIFEST, type Manifest } from "./manifest.ts";
import { type Changes, lastChanges } from "./changes.ts";
import { type ContainerFacts, containerFacts } from "./containers.ts";
import { type Kubernetes, kubernetesFacts } from "./kubernetes.ts";
import { type LoggedLine, loggedLines } from "./logged.ts";
import { type NodeFacts, nodeFacts } from "./nodes.ts";
import { parsed } from "./parsed.ts";
import { type NodeRun, platformRuns } from "./runs.ts";
import { clientSamples, type ClientSample } from "./samples.ts";

export interface ToldSetting {
  readonly name: string;
  readonly value: string | null;
  readonly source: string;
}

interface ToldUser {
  readonly user: string;
  readonly mechanisms: readonly string[];
}

export interface ToldPartition extends TopicPartition {
  readonly topicId?: string;
  /** Absent: none. */
  readonly leader?: number;
  readonly replicas: readonly number[];
  readonly inSyncReplicas: readonly number[];
  readonly eligibleLeaderReplicas?: readonly number[];
  readonly lastKnownEligible?: readonly number[];
}

export interface ToldOffsets extends TopicPartition {
  readonly start: number | null;
  readonly highWatermark: number | null;
  readonly lastStable: number | null;
  /** Those that are open. */
  readonly transactions?: readonly {
    readonly producerId: number;
    readonly producerEpoch: number;
    readonly transactionStart: number;
    readonly lastTimestamp: number;
  }[];
}

export interface ToldGroup {
  readonly look: 1 | 2;
  readonly atMs: number;
  readonly groupId: string;
  readonly state: string;
  readonly members?: readonly { readonly clientId: string; readonly host: string }[];
  readonly offsets: readonly PartitionLag[] | null;
}

export interface ToldQuorum {
  readonly askedMs: number;
  /** Why it was not reported; the rest is absent then. */
  readonly trouble?: string;
  readonly leaderId?: number;
  readonly voters?: readonly ToldReplica[];
  readonly observers?: readonly ToldReplica[];
}

export interface ToldReplica {
  readonly id: number;
  readonly endOffset: number;
  /** Absent: unknown. */
  readonly fetchedAtMs?: number;
  readonly caughtUpAtMs?: number;
}

/** The partitions as the dead node knows them whose metadata log goes farthest. */
export interface LastMetadata {
  readonly node: string;
  readonly partitions: readonly (TopicPartition & {
    readonly replicas: readonly number[];
    readonly isr: readonly number[];
    readonly eligibleLeaderReplicas?: readonly number[];
  })[];
}

export interface ReportFacts extends FeatureFacts {
  readonly manifest: Manifest;
  /** Absent: no client went it. */
  readonly way?: Way | undefined;
  readonly quorum?: ToldQuorum | undefined;
  readonly partitions: readonly ToldPartition[];
  /** Those of the topics with a loss mark, which `partitions` may omit or repeat. */
  readonly markedPartitions?: readonly ToldPartition[];
  /** The topics and configs that the user may not read. */
  readonly unknown?: readonly Unknown[] | undefined;
  readonly moving: readonly (TopicPartition & { readonly adding: readonly number[] })[];
  readonly offsets: readonly ToldOffsets[];
  readonly groups: readonly ToldGroup[];
  readonly transactions: readonly DescribedTransaction[];
  /** By broker. */
  readonly brokerSettings: ReadonlyMap<string, readonly ToldSetting[]>;
  readonly topicSettings: ReadonlyMap<string, readonly ToldSetting[]>;
  readonly logDirs: ReadonlyMap<string, readonly DescribedLogDir[]>;
  /** Absent: a live broker has told who leads. */
  readonly lastMetadata?: LastMetadata | undefined;
  /** By id. */
  readonly nodes: ReadonlyMap<string, NodeFacts>;
  /** Mechanisms by user; absent: not reported. */
  readonly scramUsers?: ReadonlyMap<string, readonly string[]> | undefined;
  readonly platformRuns: ReadonlyMap<string, NodeRun>;
  readonly logged: readonly LoggedLine[];
  readonly samples: readonly ClientSample[];
  readonly kubernetes: Kubernetes;
  /** In which it runs by Docker; empty: it does not, or Docker was not queried. */
  readonly containers: readonly ContainerFacts[];
  readonly changes: Changes;
}

export async function readFacts(content: ReportContent): Promise<ReportFacts> {
  const document = async <T>(name: string): Promise<T | undefined> =>
    parsed<T>(await content.text(name));
  const lines = async <T>(pattern: RegExp): Promise<T[]> => {
    const found: T[] = [];
    for (const name of content.names.filter((one) => pattern.test(one))) {
      await content.lines(name, (line) => {
        const item = parsed<T>(line);
        if (item !== undefined) found.push(item);
        return item !== undefined;
      });
    }
    return found;
  };
  const byNode = async <T>(pattern: RegExp): Promise<Map<string, T>> => {
    const found = new Map<string, T>();
    for (const name of content.names) {
      const [, id] = pattern.exec(name) ?? [];
      const told = id === undefined ? undefined : await document<T>(name);
      if (id !== undefined && told !== undefined) found.set(id, told);
    }
    // Files stand in the order in which they came.
    return new Map([...found].sort(([a], [b]) => Number(a) - Number(b)));
  };
  // These come first, since the files about partitions can exhaust the reader's memory budget.
  const manifest = (await document<Manifest>(MANIFEST)) as Manifest;
  const nodes = await nodeFacts(content);
  const features = await byNode(/^features\/(.*)\.json$/);
  const settings = await lines<{ topic: string; settings: ToldSetting[] }>(
    /^config\/topics\.jsonl$/,
  );
  const scramUsers = await document<readonly ToldUser[]>("config/users.json");
  return {
    ...Object.fromEntries(features),
    manifest,
    way: (await document<{ way?: Way }>("cluster/nodes.json"))?.way,
    quorum: await document("cluster/quorum.json"),
    markedPartitions: await lines(/^topics\/marked-.*\.jsonl$/),
    partitions: await lines(/^topics\/partitions\.jsonl$/),
    unknown: await document("topics/unknown.json"),
    moving: (await document("topics/reassignments.json")) ?? [],
    offsets: await lines(/^topics\/offsets-.*\.jsonl$/),
    groups: await lines(/^groups\/groups-.*\.jsonl$/),
    transactions: await lines(/^groups\/transactions-.*\.jsonl$/),
    brokerSettings: await byNode(/^config\/broker-(.*)\.json$/),
    topicSettings: new Map(settings.map((one) => [one.topic, one.settings])),
    logDirs: await byNode(/^topics\/log-dirs-(.*)\.json$/),
    lastMetadata: content.names.includes("topics/partitions.jsonl")
      ? undefined
      : await newestMetadata(await byNode(/^nodes\/(.*)\/metadata\/summary\.json$/), lines),
    nodes,
    scramUsers: scramUsers && new Map(scramUsers.map((one) => [one.user, one.mechanisms])),
    platformRuns: await platformRuns(content),
    logged: await loggedLines(content),
    samples: await clientSamples(content),
    kubernetes: await kubernetesFacts(content),
    containers: await containerFacts(content),
    changes: await lastChanges(content),
  };
}

async function newestMetadata(
  summaries: ReadonlyMap<string, { readonly endOffset?: number }>,
  lines: <T>(pattern: RegExp) => Promise<T[]>,
): Promise<LastMetadata | undefined> {
  const [first] = [...summaries].sort(([, a], [, b]) => (b.endOffset ?? 0) - (a.endOffset ?? 0));
  if (first === undefined) return undefined;
  const [node] = first;
  const all = await lines<LastMetadata["partitions"][number]>(
    new RegExp(`^nodes/${node}/metadata/partitions\\.jsonl$`),
  );
  // The last line may say how many were left out.
  return { node, partitions: all.filter(({ topic }) => topic !== undefined) };
}
