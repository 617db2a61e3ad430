// Copies the offsets of the groups that this broker coordinates. An offset moves back only when it
// changes at the source, so a group that has already moved here keeps its progress.

import { keyOf } from "@odradek/base";
import { topicNamed } from "@odradek/metadata";
import { clampOffset } from "@odradek/metadata/copies";
import { groupFilter } from "@odradek/metadata/mirroring/selection";
import { isSameTopic, type MirrorLink, mirrorOf } from "@odradek/metadata/mirroring/state";
import type {
  MirrorPartitionStatus,
  MirrorProblem,
} from "@odradek/protocol/messages/odradek/mirrors";
import { Refusal } from "@odradek/protocol/refusal";
import { placeOf } from "../../../coordinators/route.ts";
import { OFFSETS_TOPIC } from "../../../cluster/internal_topics/definitions.ts";
import { type MirrorContext, problem, warning } from "../context.ts";
import {
  isGroupDenied,
  type SourceOffset,
  readOffsets,
  scanGroups,
  type SourceGroup,
} from "../source/groups.ts";
import type { SourceCluster, SourceMetadata } from "../source/source_cluster.ts";
import { describeLink } from "../status.ts";
import {
  type LocalOffset,
  readLocalOffsets,
  renewLocalOffsets,
  writeLocalOffsets,
} from "./local_groups.ts";

export interface SyncRound {
  readonly link: MirrorLink;
  readonly metadata: SourceMetadata;
  /** Whether a promotion depends on this round, so that every inexact offset is a problem. */
  readonly isFinal: boolean;
  /** In a final round, an offset that has changed since is a problem; monotonic. */
  readonly quietSinceMs: number;
}

interface GroupRound extends SyncRound {
  /** The mirrored partitions that follow the source's topics, by `keyOf`. */
  readonly logs: ReadonlyMap<string, MirrorPartitionStatus>;
}

type Finding = "offsets" | "moving" | "unread" | "rejected" | "ahead" | "expired";

interface Copied {
  /** The source's offsets when they were last handled, by `keyOf`. */
  readonly offsets: Map<string, number>;
  /** When an offset of each topic was last seen to change at the source; monotonic. */
  readonly changedMs: Map<string, number>;
  /** When all offsets were last written; monotonic. */
  renewedMs: number;
}

/** Unchanged offsets are committed again this often, so that they do not expire here first. */
const RENEWAL_MS_MAX = 3_600_000;

export class GroupSync {
  readonly #context: MirrorContext;
  readonly #cluster: SourceCluster;
  readonly #copied = new Map<string, Copied>();
  #retainedMs = -Infinity;

  constructor(context: MirrorContext, cluster: SourceCluster) {
    this.#context = context;
    this.#cluster = cluster;
  }

  async run(round: SyncRound): Promise<MirrorProblem[]> {
    const { link, metadata } = round;
    const epochs = this.#coordinatorEpochs();
    const listed = new Set<string>();
    let logs: Promise<GroupRound["logs"]> | undefined;
    const visit = async (group: SourceGroup): Promise<MirrorProblem[]> => {
      if (!(await this.#isCoordinator(group.groupId))) return [];
      listed.add(group.groupId);
      return await this.#copy(group, { ...round, logs: await (logs ??= this.#readLogs(round)) });
    };
    const problems = await scanGroups(this.#cluster, { metadata, settings: link.settings, visit });
    const isComplete = problems.every(({ topic }) => topic !== "");
    const isSelected = groupFilter(link.settings);
    for (const [groupId, { offsets }] of this.#copied) {
      if (!isComplete || listed.has(groupId)) continue;
      if (
        offsets.size > 0 &&
        isSelected(groupId) &&
        (await isGroupDenied(this.#cluster, groupId))
      ) {
        problems.push(problem(`The source's principal needs Describe on group ${groupId}`));
      } else this.#copied.delete(groupId);
    }
    if (!round.isFinal) return problems;
    if (epochs !== undefined && epochs !== this.#coordinatorEpochs()) {
      problems.push(problem("Group coordinators have moved: repeat the promotion"));
    }
    if (!metadata.topics.some(({ name }) => name === OFFSETS_TOPIC.name)) {
      const cause = `The link cannot see ${OFFSETS_TOPIC.name} at the source`;
      problems.push(warning(`${cause}, so it would miss the groups of an offline coordinator`));
    }
    return [...problems, ...(await this.#findUnselected(round))];
  }

  /** Their consumers would apply `auto.offset.reset`. The link need not be able to read them. */
  async #findUnselected({ link, metadata }: SyncRound): Promise<MirrorProblem[]> {
    const isSelected = groupFilter(link.settings);
    const visit = async (group: SourceGroup): Promise<MirrorProblem[]> => {
      const { groupId } = group;
      if (isSelected(groupId) || !(await this.#isCoordinator(groupId))) return [];
      return [...new Set((await readOffsets(group)).map(({ topic }) => topic))]
        .filter((topic) => mirrorOf(this.#context.metadata.image, topic)?.link === link.name)
        .map((topic) =>
          warning(`--groups omits the offsets of group ${groupId} in ${topic}`, topic),
        );
    };
    if (link.settings.groupPattern === ".*") return [];
    const settings = { ...link.settings, groupPattern: ".*" };
    return (await scanGroups(this.#cluster, { metadata, settings, visit })).filter(
      ({ isWarning }) => isWarning,
    );
  }

  /** Keeps the offsets that cannot follow the source from expiring. `hasFailed`: none can. */
  async retain(link: MirrorLink, hasFailed: boolean): Promise<[]> {
    const nowMs = this.#context.clock.monotonic();
    if (!this.#isRenewalDue(this.#retainedMs)) return [];
    const { partitions } = await describeLink(this.#context, link);
    const stalled = partitions.filter(({ state }) => hasFailed || state !== "mirroring");
    if (stalled.length > 0)
      await renewLocalOffsets(this.#context, new Set(stalled.map(({ topic }) => topic)));
    this.#retainedMs = nowMs;
    return [];
  }

  #isRenewalDue(renewedMs: number): boolean {
    const { clock, config } = this.#context;
    const retentionMs = 60_000 * config().value("offsets.retention.minutes");
    return clock.monotonic() - renewedMs > Math.min(RENEWAL_MS_MAX, retentionMs / 4);
  }

  #coordinatorEpochs(): string | undefined {
    const topic = topicNamed(this.#context.metadata.image, OFFSETS_TOPIC.name);
    return topic?.partitions.map(({ leaderEpoch }) => leaderEpoch).join();
  }

  async #isCoordinator(groupId: string): Promise<boolean> {
    const { metadata, creation, nodeId } = this.#context;
    if (topicNamed(metadata.image, OFFSETS_TOPIC.name) === undefined) {
      const refusal = await creation.ensure(OFFSETS_TOPIC.name);
      if (refusal !== undefined) throw refusal;
    }
    const leader = placeOf(metadata.image, OFFSETS_TOPIC.name, groupId)?.partition.leader ?? -1;
    if (leader < 0) throw new Refusal("COORDINATOR_NOT_AVAILABLE");
    return leader === nodeId;
  }

  /** Offsets in a recreated or truncated topic would mean other records here. */
  async #readLogs({ link, metadata }: SyncRound): Promise<GroupRound["logs"]> {
    const { partitions } = await describeLink(this.#context, link);
    const ids = new Map(metadata.topics.map(({ name, topicId }) => [name, topicId]));
    const following = partitions.filter(({ topic, state }) => {
      const [mirror, id] = [mirrorOf(this.#context.metadata.image, topic), ids.get(topic)];
      return state === "mirroring" && mirror && id && isSameTopic(mirror, id);
    });
    return new Map(following.map((one) => [keyOf(one), one]));
  }

  async #copy(group: SourceGroup, round: GroupRound): Promise<MirrorProblem[]> {
    const { clock, metadata } = this.#context;
    const { groupId, isShare } = group;
    const isMirrored = ({ topic }: SourceOffset): boolean =>
      mirrorOf(metadata.image, topic)?.link === round.link.name;
    const offsets = (await readOffsets(group, { requireStable: round.isFinal })).filter(isMirrored);
    const targets = offsets.flatMap((one) => {
      const log = round.logs.get(keyOf(one));
      return log && one.offset >= 0 ? [{ ...clamped(one, log), sourceOffset: one.offset }] : [];
    });
    const stored = await readLocalOffsets(this.#context, group, targets);
    const copied = this.#copied.get(groupId) ?? {
      offsets: new Map(),
      changedMs: new Map(),
      renewedMs: -Infinity,
    };
    this.#copied.set(groupId, copied);
    const nowMs = clock.monotonic();
    const isRenewal = this.#isRenewalDue(copied.renewedMs);
    const ahead: LocalOffset[] = [];
    const writes = targets.filter((one) => {
      const { offset = -1, metadata } = stored.get(keyOf(one)) ?? {};
      if (offset === one.offset) return !isShare && (isRenewal || metadata !== one.metadata);
      const hasChanged = (copied.offsets.get(keyOf(one)) ?? one.sourceOffset) !== one.sourceOffset;
      if (offset > Math.max(one.offset, one.sourceOffset) && !hasChanged) ahead.push(one);
      return offset < one.offset || hasChanged;
    });
    // A topic may have been promoted while the offsets were read.
    const isWritten = await writeLocalOffsets(this.#context, group, writes.filter(isMirrored));
    for (const one of targets) {
      const before = copied.offsets.get(keyOf(one)) ?? -1;
      if (before !== one.sourceOffset) copied.changedMs.set(one.topic, nowMs);
      // A rewind stays pending until it is written.
      if (isWritten || one.sourceOffset > before) copied.offsets.set(keyOf(one), one.sourceOffset);
    }
    if (isRenewal) copied.renewedMs = nowMs;
    if (!round.isFinal) return groupProblems(group, { ahead });
    const moving = targets.filter(
      ({ topic }) => round.quietSinceMs < (copied.changedMs.get(topic) ?? 0),
    );
    const isChange = (one: LocalOffset) => one.offset !== stored.get(keyOf(one))?.offset;
    const unread = offsets.filter((one) => one.isPending || !round.logs.has(keyOf(one)));
    const rejected = isWritten ? [] : writes.filter(isChange);
    const expired = targets.filter((one) => {
      const sourceStart = round.logs.get(keyOf(one))?.sourceStartOffset ?? -1;
      return Math.max(one.sourceOffset, sourceStart) < one.offset && !ahead.includes(one);
    });
    return groupProblems(group, { offsets, moving, unread, rejected, ahead, expired });
  }
}

/** An epoch that the log lacks would look like a truncation. */
function clamped(committed: SourceOffset, log: MirrorPartitionStatus): LocalOffset {
  const { topicId, startOffset, highWatermark: endOffset, lastEpoch } = log;
  const leaderEpoch = committed.leaderEpoch <= lastEpoch ? committed.leaderEpoch : -1;
  return clampOffset({ ...committed, topicId, leaderEpoch }, { startOffset, endOffset });
}

function groupProblems(
  { groupId, hasMembers }: SourceGroup,
  found: Partial<Record<Finding, readonly SourceOffset[]>>,
): MirrorProblem[] {
  const each = (offsets: readonly SourceOffset[] | undefined, text: string) =>
    [...new Set(offsets?.map(({ topic }) => topic))].map((topic) =>
      problem(`Group ${groupId} of topic ${topic} ${text}`, topic),
    );
  return [
    ...each(hasMembers ? found.offsets : [], "still has members at the source: stop them"),
    ...each(found.moving, "still commits at the source: stop its consumers"),
    ...each(found.unread, "has offsets that cannot be copied yet: repeat the promotion"),
    ...each(found.rejected, "has members here, so its offsets cannot be copied: stop them"),
    ...each(
      found.expired,
      "has not read records that retention has deleted here: let it catch up, or exclude it",
    ),
    ...each(found.ahead, "is ahead of the source: delete it where its offsets are obsolete"),
  ];
}
