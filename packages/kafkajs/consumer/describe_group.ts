// Describes groups as kafkajs does: what their members have said to each other comes as bytes.

import {
  BrokerRefused,
  type Connections,
  Coordinator,
  throwIfRefused,
} from "@odradek/client/internal";
import { DescribeGroups } from "@odradek/protocol/messages/describe_groups";
import { asBuffer } from "@odradek/protocol/records/libraries";
import type { ConsumerGroupState, GroupDescription } from "../types/groups.ts";

/** The last version that shows a group which does not exist as a dead one. */
const WITH_DEAD_MAX = 5;

/** Throws BrokerRefused and Fault "network". */
export async function describeGroup(
  cluster: Connections,
  groupId: string,
): Promise<GroupDescription> {
  const coordinator = new Coordinator(cluster, groupId);
  const draft = { groups: [groupId] };
  const answer = await coordinator.ask(DescribeGroups, draft, { versionMax: WITH_DEAD_MAX });
  const [group] = answer.groups;
  if (group === undefined) throw new BrokerRefused("GROUP_ID_NOT_FOUND");
  const { errorCode, members, protocolData, protocolType, groupState } = group;
  throwIfRefused(errorCode);
  const description = {
    errorCode,
    groupId,
    members: members.map(
      ({ memberId, clientId, clientHost, memberMetadata, memberAssignment }) => ({
        ...{ memberId, clientId, clientHost },
        memberMetadata: asBuffer(memberMetadata),
        memberAssignment: asBuffer(memberAssignment),
      }),
    ),
    protocol: protocolData,
    protocolType,
    state: groupState as ConsumerGroupState,
  };
  // Its type leaves out the code, which is there in kafkajs.
  return description;
}
