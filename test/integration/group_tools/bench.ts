// An embedded broker with the topics `in` and `out`, and the commands that run against it.

import { streamsTopic, topologyOf } from "@odradek/broker/testing/groups/streams_bench";
import { Admin, type Cluster, unwrap } from "@odradek/client";
import { encodeSubscription } from "@odradek/client/groups/consumer_protocol";
import { JoinGroup } from "@odradek/protocol/messages/join_group";
import { startBroker, type TestBroker } from "@odradek/testing";
import { textOf } from "../../harness/commands.ts";
import { until } from "../../harness/wait.ts";
import { StreamsMember } from "./members.ts";

const CONFIG = {
  "auto.create.topics.enable": false,
  "group.consumer.assignment.interval.ms": 0,
  "group.share.assignment.interval.ms": 0,
  "group.streams.assignment.interval.ms": 0,
  "group.streams.initial.rebalance.delay.ms": 0,
};

export function lines(...all: readonly string[]): string {
  return all.map((line) => `${line}\n`).join("");
}

export class ToolsBench {
  readonly broker: TestBroker;
  readonly cluster: Cluster;
  readonly admin: Admin;

  private constructor(broker: TestBroker) {
    this.broker = broker;
    this.cluster = broker.connect({ clientId: "client" });
    this.admin = new Admin(this.cluster);
  }

  /** Both partitions of `in` have 5 records. */
  static async start(config = {}): Promise<ToolsBench> {
    const topics = [{ name: "in", partitions: 2 }, "out"];
    const bench = new ToolsBench(await startBroker({ topics, config: { ...CONFIG, ...config } }));
    await using producer = bench.cluster.producer();
    const partitions = Array.from({ length: 10 }, (_, i) => i % 2);
    await Promise.all(
      partitions.map((partition) => producer.send({ topic: "in", partition, value: "x" })),
    );
    return bench;
  }

  /** Runs a command line without quotes, and returns its text as `textOf` does. */
  run(line: string): Promise<string> {
    return textOf(...line.split(" "), "--bootstrap-server", this.broker.address);
  }

  async topics(): Promise<string[]> {
    const names = (await this.admin.listTopics()).map(({ name }) => name);
    return names.filter((name) => !name.startsWith("__"));
  }

  /** `topic-partition=offset`, sorted. */
  async offsets(groupId: string): Promise<string[]> {
    const offsets = await this.admin.listGroupOffsets(groupId);
    return offsets.map(({ topic, partition, offset }) => `${topic}-${partition}=${offset}`).sort();
  }

  /** Joins as the static member `old` with the classic protocol. */
  async joinClassic(groupId: string): Promise<void> {
    const metadata = encodeSubscription({
      topics: ["in"],
      owned: [],
      generation: -1,
      userData: null,
    });
    await this.cluster.ask("any", JoinGroup, {
      groupId,
      memberId: "",
      groupInstanceId: "old",
      sessionTimeoutMs: 45_000,
      rebalanceTimeoutMs: 45_000,
      protocolType: "consumer",
      protocols: [{ name: "range", metadata }],
    });
  }

  /** A stable streams group whose one member has committed offsets 2 and 4 of `in`. */
  async streamsApplication(groupId: string, changelogs = [`${groupId}-s-changelog`]) {
    const repartition = `${groupId}-r-repartition`;
    const topology = topologyOf({
      0: { sourceTopics: ["in"], repartitionSinkTopics: [repartition] },
      1: {
        repartitionSourceTopics: [streamsTopic(repartition)],
        stateChangelogTopics: changelogs.map((name) => streamsTopic(name)),
      },
    });
    const member = new StreamsMember(this.cluster, groupId, "m");
    await member.heartbeat({ topology });
    await until("the group is stable", async () => {
      await member.heartbeat();
      const described = await this.admin.describeStreamsGroups([groupId]);
      return unwrap(described.get(groupId)).state === "Stable";
    });
    await member.commit([2, 4].map((offset, partition) => ({ topic: "in", partition, offset })));
    return member;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster.close();
    await this.broker.close();
  }
}
