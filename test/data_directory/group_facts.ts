// Groups: which there are, who is in them, and what they have committed.

import { Admin, type Cluster, unwrap } from "@odradek/client";
import { ConsumerGroupDescribe } from "@odradek/protocol/messages/consumer_group_describe";
import { DescribeShareGroupOffsets } from "@odradek/protocol/messages/describe_share_group_offsets";
import { type Expected, type ExpectedGroup, nameOf } from "./expected.ts";
import type { Facts } from "./facts.ts";

export async function checkGroups(
  facts: Facts,
  cluster: Cluster,
  { groups }: Expected,
): Promise<void> {
  const admin = new Admin(cluster);
  const listed = new Map((await admin.listGroups()).map((group) => [group.groupId, group]));
  for (const [name, expected] of Object.entries(groups)) {
    await checkOffsets(facts, admin, { name, ...expected });
    const { protocol: protocolType, state } = expected;
    const told = listed.get(name);
    const wanted = { groupId: name, protocolType, state, type: expected.type.toLowerCase() };
    facts.compare(`group ${name} is listed`, wanted, told);
    if (expected.type === "Classic") await checkDescription(facts, admin, { name, ...expected });
    else await CHECKS[expected.type](facts, cluster, { name, ...expected });
  }
}

const CHECKS = { Consumer: checkConsumerGroup, Share: checkShareGroup };

type Named = ExpectedGroup & { readonly name: string };

async function checkDescription(facts: Facts, admin: Admin, expected: Named): Promise<void> {
  const { name, state, protocol, assignor, members } = expected;
  await facts.check(`group ${name}`, { state, protocol, assignor, members }, async () => {
    const group = unwrap((await admin.describeGroups([name])).get(name));
    return {
      state: group.state,
      protocol: group.protocolType,
      assignor: group.protocol,
      members: group.members.map(({ memberId, instanceId, clientId, host, assignment }) => ({
        memberId,
        instanceId,
        clientId,
        host,
        assignment: assignment.map(nameOf).sort(),
      })),
    };
  });
}

async function checkConsumerGroup(facts: Facts, cluster: Cluster, expected: Named): Promise<void> {
  const { name, state, groupEpoch, assignor, members } = expected;
  await facts.check(`group ${name}`, { state, groupEpoch, assignor, members }, async () => {
    const request = { groupIds: [name], includeAuthorizedOperations: false };
    const [group] = (await cluster.ask("any", ConsumerGroupDescribe, request)).groups;
    return {
      state: group?.groupState,
      groupEpoch: group?.groupEpoch,
      assignor: group?.assignorName,
      members: group?.members.map(({ memberId, instanceId, clientId, clientHost, assignment }) => ({
        memberId,
        instanceId,
        clientId,
        host: clientHost,
        assignment: assignment.topicPartitions
          .flatMap(({ topicName, partitions }) => partitions.map((one) => `${topicName}-${one}`))
          .sort(),
      })),
    };
  });
}

async function checkShareGroup(facts: Facts, cluster: Cluster, expected: Named): Promise<void> {
  const { name, startOffsets } = expected;
  await facts.check(`start offsets of group ${name}`, startOffsets, async () => {
    const request = { groups: [{ groupId: name, topics: null }] };
    const [group] = (await cluster.ask("any", DescribeShareGroupOffsets, request)).groups;
    const offsets = group?.topics.flatMap(({ topicName, partitions }) =>
      partitions.map((one) => [`${topicName}-${one.partitionIndex}`, Number(one.startOffset)])
    );
    return Object.fromEntries(offsets ?? []);
  });
}

async function checkOffsets(facts: Facts, admin: Admin, { name, offsets = {} }: Named) {
  const committed = new Map(
    (await admin.listGroupOffsets(name)).map((one) => [nameOf(one), one]),
  );
  const sorted = (names: Iterable<string>): string[] => [...names].sort();
  const partitions = sorted(Object.keys(offsets));
  facts.compare(`offsets of group ${name}`, partitions, sorted(committed.keys()));
  for (const [partition, expected] of Object.entries(offsets)) {
    const told = committed.get(partition);
    facts.compare(
      `offset of group ${name} for ${partition}`,
      { leaderEpoch: -1, ...expected },
      told && { leaderEpoch: told.leaderEpoch, offset: told.offset, metadata: told.metadata },
    );
  }
}
