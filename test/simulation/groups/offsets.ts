// Commits and fetches the offsets of one group. Commits have their own connections, so they
// continue while a member's heartbeats are delayed, and some arrive long after they were prepared.

import { type Random, type Uuid, ZERO_UUID } from "@odradek/base";
import { OffsetCommit } from "@odradek/protocol/messages/offset_commit";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import type { Response } from "@odradek/protocol/schema/mod";
import { CommitHistory } from "../checkers/groups/commit_history.ts";
import { between } from "../workload/chances.ts";
import { CoordinatorClient } from "./coordinator_client.ts";
import type { Member } from "./members/member.ts";
import { isAmbiguous, partitionKey, type Unit, unitKey } from "./members/units.ts";
import type { Model } from "./model.ts";
import { type GroupKind, TOPICS } from "./plan.ts";

const LATE_ONE_IN = 3;
const LATE_MS_MAX = 15_000;

export class GroupOffsets {
  readonly #model: Model;
  readonly #groupId: GroupKind;
  readonly #random: Random;
  readonly #history: CommitHistory;
  /** Two connections let commits race with each other. */
  readonly #clients: readonly [CoordinatorClient, CoordinatorClient];

  constructor(model: Model, groupId: GroupKind) {
    this.#model = model;
    this.#groupId = groupId;
    this.#random = model.world.chance();
    this.#history = new CommitHistory(model.world, groupId);
    const clientOf = (role: string) => new CoordinatorClient(model, `${groupId}-${role}`, groupId);
    this.#clients = [clientOf("commits"), clientOf("late")];
  }

  /** Commits partitions that the member owns now, with its current id and epoch. */
  async commit(member: Member): Promise<void> {
    const { id, epoch, assignedMs, resets, joinSteps } = member;
    const random = this.#random;
    const owned = [...member.owned.values()].filter((unit) => isCommitted(member, unit));
    if (owned.length === 0) return;
    // One partition at a time, since a single stale partition fails a whole request.
    const unit = owned[random.below(owned.length)] as Unit;
    const isLate = random.below(LATE_ONE_IN) === 0;
    if (isLate) await this.#model.sleep(between(random, 0, LATE_MS_MAX));
    const client = this.#clients[isLate ? 1 : 0];
    if (!(await client.connect())) return;
    const hasMovedOn = member.hasLeft || member.epoch > epoch;
    const commit = this.#history.begin({
      key: partitionKey(unit),
      member: member.name,
      assignedMs,
    });
    const reply = await client.send(OffsetCommit, {
      version: member.protocol === "classic" ? 8 : 10,
      body: {
        ...{ groupId: this.#groupId, memberId: id, groupInstanceId: member.instanceId },
        generationIdOrMemberEpoch: epoch,
        topics: [this.#committedTopic(unit, commit.offset)],
      },
      errorOf: ({ topics }) => topics[0]?.partitions[0]?.errorCode ?? 0,
    });
    const outcome = `${commit.key} = ${commit.offset}, epoch ${epoch}: ${reply?.error ?? "lost"}`;
    this.#model.world.transcript.note(member.name, isLate ? "late commit" : "commit", outcome);
    if (reply === undefined) return;
    // A member may commit any partition at its current epoch, so a commit proves nothing if the
    // member has released the partition or rejoined, and may have the same epoch again.
    const isOwner =
      member.owned.get(unitKey(unit)) === unit &&
      joinSteps === member.joinSteps &&
      joinSteps % 2 === 0;
    const isFenceable = isOwner || (hasMovedOn && resets === member.resets);
    if (reply.error === "NONE") {
      this.#model.coverage.count("commits acknowledged");
      this.#history.acknowledge(commit, { isOwner, isFenceable });
    } else if (this.#history.reject(commit) && isFenceable) {
      this.#model.coverage.count("stale commits rejected");
    }
  }

  /** Compares all committed offsets with the history. Returns false if the request failed. */
  async verify(): Promise<boolean> {
    const { nodes, coverage } = this.#model;
    const [client] = this.#clients;
    if (!(await client.connect())) return false;
    const topics = TOPICS.flatMap((name) => nodes.topic(name) ?? []);
    const requested = topics.map(({ id, partitions }) => ({
      topicId: id,
      partitionIndexes: partitions.map(({ partition }) => partition),
    }));
    const reply = await client.send(OffsetFetch, {
      version: 10,
      body: { groups: [{ groupId: this.#groupId, topics: requested }] },
      errorOf: ({ groups }) => groups[0]?.errorCode ?? 0,
    });
    if (reply?.error !== "NONE" || !reply.isAuthoritative) return false;
    const fetched = this.#fetched(reply.response);
    for (const [key, offset] of fetched) this.#history.checkFetched(key, offset, reply.sentMs);
    coverage.count("offsets verified", fetched.size);
    return fetched.size === requested.flatMap((one) => one.partitionIndexes).length;
  }

  /** The offsets of the topics that still exist, by `partitionKey`. */
  #fetched({ groups }: Response<typeof OffsetFetch>): Map<string, number> {
    const offsets = new Map<string, number>();
    for (const { topicId, partitions } of groups[0]?.topics ?? []) {
      const topic = TOPICS.find((name) => this.#idOf(name) === topicId);
      for (const { partitionIndex: partition, committedOffset, errorCode } of partitions) {
        if (topic === undefined || errorCode !== 0) continue;
        offsets.set(partitionKey({ topic, topicId, partition }), Number(committedOffset));
      }
    }
    return offsets;
  }

  #committedTopic({ topic, topicId, partition }: Unit, offset: number) {
    const committed = { committedOffset: BigInt(offset), committedMetadata: "" };
    const partitions = [{ partitionIndex: partition, ...committed }];
    return { name: topic, topicId: topicId ?? this.#idOf(topic), partitions };
  }

  #idOf(topic: string): Uuid {
    return this.#model.nodes.topic(topic)?.id ?? ZERO_UUID;
  }
}

function isCommitted({ protocol, assigned }: Member, unit: Unit): boolean {
  // A classic member that a consumer group has removed can rejoin without an error.
  // It then has a valid generation while it revokes partitions that belong to others.
  if (protocol === "classic" && !assigned.has(unitKey(unit))) return false;
  return !unit.isStandby && !isAmbiguous(unit);
}
