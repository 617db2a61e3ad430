// Members of consumer groups that do what consumers do when there is nothing to read: they send
// heartbeats and commit. Each has a connection of its own.

import { systemClock, type Uuid } from "@odradek/base";
import { Admin, connect, parseAddresses, unwrap } from "@odradek/client";
import { Link } from "@odradek/client/cluster/link";
import { tcpTransport } from "@odradek/network/transport";
import { errorName } from "@odradek/protocol/errors";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { Heartbeat } from "@odradek/protocol/messages/heartbeat";
import { JoinGroup } from "@odradek/protocol/messages/join_group";
import { OffsetCommit } from "@odradek/protocol/messages/offset_commit";
import { SyncGroup } from "@odradek/protocol/messages/sync_group";
import { pause } from "../harness/wait.ts";

/** `session.timeout.ms` of Kafka's consumers. */
const SESSION_MS = 45_000;
const REBALANCE_MS = 60_000;
/** The number of groups that are formed at the same time. */
const FORMING = 40;
const TOPIC = "read";

export interface GroupsOptions {
  /** The address of the node, which coordinates all groups. */
  readonly address: string;
  readonly groups: number;
  readonly members: number;
  /** Called when all members of a group are in one generation. */
  readonly formed: (members: readonly Member[]) => void;
}

/** Creates the groups, and a topic with a partition for each member of a group. */
export async function formGroups(options: GroupsOptions): Promise<Member[]> {
  const { address, groups, members, formed } = options;
  await awaitCoordinator(address);
  const topicId = await createTopic(address, members);
  const ids = Array.from({ length: groups }, (_, i) => `group-${i}`);
  const all: Member[] = [];
  const worker = async (): Promise<void> => {
    for (let id = ids.pop(); id !== undefined; id = ids.pop()) {
      const groupId = id;
      const group = await Promise.all(
        Array.from(
          { length: members },
          async (_, partition) => new Member(await open(address), { groupId, topicId, partition }),
        ),
      );
      await Promise.all(group.map((member) => member.joinWith(group)));
      formed(group);
      all.push(...group);
    }
  };
  await Promise.all(Array.from({ length: FORMING }, worker));
  return all;
}

interface MemberPlace {
  readonly groupId: string;
  readonly topicId: Uuid;
  /** The partition that it commits. */
  readonly partition: number;
}

export class Member {
  readonly #link: Link;
  readonly #place: MemberPlace;
  #memberId = "";
  #generation = -1;
  #committed = 0n;

  constructor(link: Link, place: MemberPlace) {
    this.#link = link;
    this.#place = place;
  }

  /** Joins until all are members of one generation: a late member begins another. */
  async joinWith(all: readonly Member[]): Promise<void> {
    await this.#join();
    while (all.some((one) => one.#generation !== this.#generation)) {
      await pause(50);
      if ((await this.heartbeat()) !== 0) await this.#join();
    }
  }

  /** Returns the error code of the answer. */
  async heartbeat(): Promise<number> {
    const { groupId } = this.#place;
    const draft = { groupId, memberId: this.#memberId, generationId: this.#generation };
    return (await this.#link.ask(Heartbeat, draft)).errorCode;
  }

  /** Commits the next offset, and returns the error code of the partition. */
  async commit(): Promise<number> {
    const { groupId, topicId, partition } = this.#place;
    const committed = {
      partitionIndex: partition,
      committedOffset: this.#committed++,
      committedMetadata: "",
    };
    const { topics } = await this.#link.ask(OffsetCommit, {
      groupId,
      memberId: this.#memberId,
      generationIdOrMemberEpoch: this.#generation,
      topics: [{ name: TOPIC, topicId, partitions: [committed] }],
    });
    return topics[0]?.partitions[0]?.errorCode ?? -1;
  }

  close(): void {
    this.#link.close();
  }

  async #join(): Promise<void> {
    for (;;) {
      const { groupId } = this.#place;
      const joined = await this.#link.ask(JoinGroup, {
        groupId,
        sessionTimeoutMs: SESSION_MS,
        rebalanceTimeoutMs: REBALANCE_MS,
        memberId: this.#memberId,
        protocolType: "consumer",
        protocols: [{ name: "range", metadata: new Uint8Array(20) }],
      });
      if (joined.memberId !== "") this.#memberId = joined.memberId;
      if (joined.errorCode !== 0) {
        const error = errorName(joined.errorCode);
        if (error === "UNKNOWN_MEMBER_ID") this.#memberId = "";
        if (error !== "MEMBER_ID_REQUIRED") await pause(100);
        continue;
      }
      this.#generation = joined.generationId;
      const synced = await this.#link.ask(SyncGroup, {
        groupId,
        generationId: joined.generationId,
        memberId: this.#memberId,
        protocolType: "consumer",
        protocolName: joined.protocolName,
        assignments: joined.members.map(({ memberId }) => ({
          memberId,
          assignment: new Uint8Array(30),
        })),
      });
      if (synced.errorCode === 0) return;
    }
  }
}

async function createTopic(address: string, partitions: number): Promise<Uuid> {
  const cluster = connect(address, { requestTimeoutMs: 60_000 });
  const draft = { name: TOPIC, partitions, replicationFactor: 1 };
  const { topicId } = unwrap((await new Admin(cluster).createTopics([draft])).get(draft));
  cluster.close();
  return topicId;
}

async function awaitCoordinator(address: string): Promise<void> {
  const link = await open(address);
  const draft = { keyType: 0, coordinatorKeys: ["group-0"] };
  while ((await link.ask(FindCoordinator, draft)).coordinators[0]?.errorCode !== 0) {
    await pause(100);
  }
  link.close();
}

async function open(address: string): Promise<Link> {
  const [where] = parseAddresses(address);
  if (where === undefined) throw new Error(`No address: ${address}`);
  return await Link.open(where, {
    transport: tcpTransport(),
    clock: systemClock,
    clientId: "heartbeats",
    connectTimeoutMs: 60_000,
    requestTimeoutMs: 120_000,
  });
}
