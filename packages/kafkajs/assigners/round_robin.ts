// The assigner of kafkajs: the partitions of all topics are dealt out, one to each member in turn.
//
// It is the same to the byte, so that members with kafkajs can take part in a group while they are
// replaced. So it shares the topics of the leader alone, also with members that have others.

import type { Assignment, PartitionAssigner } from "../types/assigners.ts";
import { AssignerProtocol } from "./assigner_protocol.ts";

const VERSION = 0;

export const roundRobin: PartitionAssigner = ({ cluster }) => ({
  name: "RoundRobinAssigner",
  version: VERSION,

  async assign({ members, topics }) {
    const memberIds = members.map(({ memberId }) => memberId).sort();
    const shares = new Map<string, Map<string, number[]>>();
    let turn = 0;
    for (const topic of topics) {
      for (const { partitionId } of cluster.findTopicPartitionMetadata(topic)) {
        const memberId = memberIds[turn++ % memberIds.length] as string;
        const share = shares.getOrInsertComputed(memberId, () => new Map());
        share.getOrInsert(topic, []).push(partitionId);
      }
    }
    const assignments = [...shares].map(([memberId, share]) => {
      const assignment: Assignment = Object.fromEntries(share);
      const plan = { version: VERSION, assignment };
      return { memberId, memberAssignment: AssignerProtocol.MemberAssignment.encode(plan) };
    });
    return await Promise.resolve(assignments);
  },

  protocol({ topics }) {
    const metadata = AssignerProtocol.MemberMetadata.encode({ version: VERSION, topics });
    return { name: "RoundRobinAssigner", metadata };
  },
});

export const PartitionAssigners: { readonly roundRobin: PartitionAssigner } = { roundRobin };
