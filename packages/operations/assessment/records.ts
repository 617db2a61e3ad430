// The consequences of deleting the first records of partitions, and of writing a record manually.

import { keyOf } from "@odradek/base";
import { type Cluster, OFFSET_TIMES, type RecordsToDelete, unwrap } from "@odradek/client";
import { COMMANDS, quoted } from "../commands.ts";
import { groupsAt } from "../groups/committed.ts";
import { unlistedGroups } from "../groups/listing.ts";
import { offsetsAt } from "../records/browse.ts";
import { readAccess } from "../snapshot/access.ts";
import { counted, placeName } from "../texts.ts";
import type { ChangeFindings, Consequence, ManualWrite } from "./change.ts";
import { recordsText } from "./expiry.ts";
import { missingPermissions } from "./permissions.ts";
import { ifAvailable, unlessRejected } from "./reads.ts";

/** Undefined without the permission, which is checked first because brokers log every denial. */
export async function readTopicConfigs(
  cluster: Cluster,
  topic: string,
): Promise<Map<string, string | null> | undefined> {
  const required = (["Describe", "DescribeConfigs"] as const).map((operation) => {
    return { operation, topic };
  });
  if ((await missingPermissions(cluster, required)).length > 0) return undefined;
  const resource = { type: "topic", name: topic } as const;
  const described = cluster.admin.describeConfigs([resource]);
  const entries = await unlessRejected(described.then((all) => unwrap(all.get(resource))));
  return entries && new Map(entries.map(({ name, value }) => [name, value]));
}

/** Brokers delete no records of a topic that is only compacted. */
export async function compactionObstacles(
  cluster: Cluster,
  topics: readonly string[],
): Promise<string[]> {
  const obstacles: string[] = [];
  for (const topic of topics) {
    if ((await readTopicConfigs(cluster, topic))?.get("cleanup.policy") !== "compact") continue;
    obstacles.push(
      `Topic ${topic} is only compacted. Delete keys with tombstones, or set retention.ms and ` +
        "retention.bytes to -1, so that no other key expires, and add delete to cleanup.policy",
    );
  }
  return obstacles;
}

function warn(
  { consequences }: ChangeFindings,
  message: string,
  more: Partial<Consequence> = {},
): void {
  consequences.push({ kind: "data-loss", needsOverride: false, message, ...more });
}

export async function assessWrites(
  cluster: Cluster,
  writes: readonly ManualWrite[],
  findings: ChangeFindings,
): Promise<void> {
  for (const { topic, kind } of writes.filter((one) => one.kind !== "new")) {
    const policy = (await readTopicConfigs(cluster, topic))?.get("cleanup.policy");
    if (policy?.includes("compact") === false) continue;
    const lead = policy ? `Topic ${topic} is compacted, so` : `If topic ${topic} is compacted,`;
    const effect = kind === "tombstone" ? "tombstone deletes" : "record replaces";
    warn(findings, `${lead} this ${effect} the latest value of its key`, { needsOverride: true });
  }
}

export async function assessRecordDeletions(
  cluster: Cluster,
  cuts: readonly RecordsToDelete[],
  findings: ChangeFindings,
): Promise<void> {
  const newStarts: RecordsToDelete[] = [];
  for (const [topic, some] of Map.groupBy(cuts, (cut) => cut.topic)) {
    const scope = { topic, partitions: some.map(({ partition }) => partition) };
    const read = (at: number) => ifAvailable(cluster, offsetsAt(cluster, scope, at));
    const starts = await read(OFFSET_TIMES.earliest);
    const ends = starts && (await read(OFFSET_TIMES.latest));
    if (starts === undefined || ends === undefined) {
      const remedy = `Run ${quoted(COMMANDS.doctor())}`;
      const message = `The offsets of topic ${topic} could not be read. ${remedy}`;
      findings.unknown.push({ subject: "topics", cause: "response", names: [topic], message });
      continue;
    }
    let deleted = 0;
    for (const [i, cut] of some.entries()) {
      const [start = 0, end = 0] = [starts[i], ends[i]];
      const offset = cut.offset === -1 ? end : cut.offset;
      if (offset > end) warn(findings, `${placeName(cut)} ends at offset ${end}, before ${offset}`);
      if (offset <= start || offset > end) continue;
      deleted += offset - start;
      newStarts.push({ ...cut, offset });
    }
    if (deleted === 0) continue;
    warn(findings, `This permanently deletes about ${recordsText(deleted)} of topic ${topic}`);
  }
  if (newStarts.length > 0) await assessUnconsumed(cluster, newStarts, findings);
}

export async function assessUnconsumed(
  cluster: Cluster,
  newStarts: readonly RecordsToDelete[],
  findings: ChangeFindings,
): Promise<void> {
  const ids = (await cluster.nodes()).map(({ id }) => id);
  const byNode = await Promise.all(ids.map((id) => ifAvailable(cluster, groupsAt(cluster, id))));
  findings.unknown.push(...unlistedGroups(ids.filter((_, i) => byNode[i] === undefined)));
  const groups = byNode.flatMap((some) => some ?? []);
  const byTopic = Map.groupBy(newStarts, ({ topic }) => topic);
  // A group that reads a topic also needs the partitions for which it has no offset yet.
  const behind = groups.filter(({ progress = [] }) => {
    const offsets = new Map(progress.map((one) => [keyOf(one), one.offset]));
    const topics = [...new Set(progress.map(({ topic }) => topic))];
    return topics.some((topic) =>
      byTopic.get(topic)?.some((cut) => (offsets.get(keyOf(cut)) ?? 0) < cut.offset),
    );
  });
  if (behind.length > 0) {
    const names = counted("group", behind.map(({ groupId }) => groupId).sort());
    const risks = behind.map(({ groupId }) => `Group ${groupId} has not consumed these records`);
    warn(findings, `Some of these records are not yet consumed by ${names}`, { risks });
  }
  const seesAll = (await readAccess(cluster))("Describe") && groups.every((one) => one.progress);
  if (seesAll) return;
  const message =
    "Other groups may still need these records. Checking all groups needs Describe on them and " +
    "on the cluster";
  findings.unknown.push({ subject: "groups", cause: "permission", names: [], message });
}
