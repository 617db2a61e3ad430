// A model of a share consumer: it sends heartbeats, and has a session with each broker. Like a real
// client, it learns of a new leader only after an error or a periodic refresh.

import type { PartitionRef, Uuid } from "@odradek/base";
import { ShareGroupHeartbeat } from "@odradek/protocol/messages/share_group_heartbeat";
import { CoordinatorClient } from "../../groups/coordinator_client.ts";
import { HEARTBEAT_MS } from "../plan.ts";
import { type Member, type MemberOptions, topicsOf } from "./member.ts";
import { ModelSession, type SessionOwner } from "./model_session.ts";

const RETRY_MS = 400;
const REFRESH_MS = 15_000;
const LEAVE_EPOCH = -1;

export class ModelMember implements Member, SessionOwner {
  readonly name: string;
  state: SessionOwner["state"] = "running";
  readonly #options: MemberOptions;
  readonly #coordinator: CoordinatorClient;
  readonly #sessions: readonly ModelSession[];
  #epoch = 0;
  #assignment: readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[] = [];
  #byLeader = new Map<number, PartitionRef[]>();
  #refreshedMs = 0;

  constructor(options: MemberOptions) {
    const { model, group, name } = options;
    this.name = name;
    this.#options = options;
    this.#coordinator = new CoordinatorClient(model, name, group.id);
    this.#sessions = model.nodes.ids.map((node) => new ModelSession(options, this, node));
  }

  async run(): Promise<void> {
    await Promise.all([this.#heartbeats(), ...this.#sessions.map((session) => session.run())]);
  }

  leave(): void {
    this.state = "leaving";
  }

  kill(): void {
    this.state = "killed";
    this.#coordinator.close();
    this.#options.model.world.network.drop(this.name);
  }

  partitionsAt(node: number): readonly PartitionRef[] {
    if (this.#options.model.now > this.#refreshedMs + REFRESH_MS) this.refresh();
    return this.#byLeader.get(node) ?? [];
  }

  refresh(): void {
    const { model } = this.#options;
    const topics = topicsOf(model).map((name) => model.nodes.topic(name));
    const assigned = this.#assignment.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => ({ topicId, partition })),
    );
    this.#byLeader = Map.groupBy(
      assigned,
      ({ topicId, partition }) =>
        topics.find((topic) => topic?.id === topicId)?.partitions[partition]?.leader ?? -1,
    );
    this.#refreshedMs = this.#byLeader.has(-1) ? model.now + RETRY_MS - REFRESH_MS : model.now;
  }

  async #heartbeats(): Promise<void> {
    let isAnswered = false;
    while (this.state === "running") {
      isAnswered = (await this.#coordinator.connect()) && (await this.#heartbeat(!isAnswered));
      await this.#options.model.sleep(isAnswered ? HEARTBEAT_MS : RETRY_MS);
    }
    this.#epoch = LEAVE_EPOCH;
    await this.#heartbeat(false);
    this.#coordinator.close();
  }

  /** Returns whether the coordinator accepted the heartbeat. */
  async #heartbeat(isFull: boolean): Promise<boolean> {
    const { model, group, name } = this.#options;
    const reply = await this.#coordinator.send(ShareGroupHeartbeat, {
      version: 1,
      body: {
        groupId: group.id,
        memberId: name,
        memberEpoch: this.#epoch,
        subscribedTopicNames: isFull ? topicsOf(model) : null,
      },
      errorOf: ({ errorCode }) => errorCode,
    });
    if (reply === undefined) return false;
    const { error, response } = reply;
    const isRemoved = error === "UNKNOWN_MEMBER_ID" || error === "FENCED_MEMBER_EPOCH";
    model.world.expect(
      error === "NONE" || isRemoved || !reply.isAuthoritative,
      "responses",
      () => `A heartbeat of ${name} failed with ${error}: ${response.errorMessage}`,
    );
    this.#epoch = error === "NONE" ? response.memberEpoch : 0;
    if (response.assignment !== null) {
      this.#assignment = response.assignment.topicPartitions;
      model.world.transcript.note(name, "assigned", JSON.stringify(this.#assignment));
      this.refresh();
    }
    return error === "NONE";
  }
}
