// How streams groups take part in the operations common to all group types.

import { Refusal } from "@odradek/protocol/refusal";
import type { CommitOffsetsCommand } from "../commands.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { retentionStart } from "../epochs/group.ts";
import { mayCommitAnonymously, requireMember, startSessionTimer } from "../epochs/members.ts";
import type { EpochGroupType } from "../group_type.ts";
import { checkTopology } from "./decide/group_epoch.ts";
import { removeStreamsMember, updateRevocationTimer } from "./decide/members.ts";
import { STREAMS_TARGETS } from "./decide/targets.ts";
import { type StreamsGroup, type StreamsMember, streamsStateOf } from "./group.ts";
import { readersOf } from "./topology/topology.ts";

export const STREAMS_GROUPS: EpochGroupType<StreamsGroup, StreamsMember> = {
  targets: STREAMS_TARGETS,
  removeMember: removeStreamsMember,
  overview: (group) => ({
    protocolType: "streams",
    state: streamsStateOf(group),
    memberCount: group.members.size,
    epoch: group.metadata.epoch,
  }),
  isEmpty: ({ members }) => members.size === 0,
  mayExpire: ({ members }) => members.size === 0,
  isSubscribed: ({ members, topology }, topic) =>
    members.size > 0 && topology !== undefined && readersOf(topology, topic).length > 0,
  retentionStart,
  validateCommit: (_, group, command) => validateCommit(group, command),
  validateFetch(group, { member: caller }) {
    if (caller === undefined) return;
    const { current } = requireMember(group, { memberId: caller.id ?? "" });
    if (caller.epoch !== current.epoch) throw new Refusal("STALE_MEMBER_EPOCH");
  },
  validateOffsetDelete: () => undefined,
  resume,
};

/**
 * A member may commit any partition at its current epoch. At an older one, it may commit the inputs
 * of the active tasks that it has held since then, so a commit that races with a heartbeat passes.
 */
function validateCommit(group: StreamsGroup, command: CommitOffsetsCommand): void {
  if (mayCommitAnonymously(group, command)) return;
  const { memberId, generation: epoch, offsets } = command;
  const { current } = requireMember(group, { memberId });
  if (command.isClassicOnly === true) throw new Refusal("UNSUPPORTED_VERSION");
  if (epoch === current.epoch) return;
  const { topology } = group;
  const isHeldSince = (subtopologyId: string, partition: number): boolean =>
    [current.assigned, current.revoking].some(
      ({ active }) => (active.get(subtopologyId)?.get(partition) ?? Infinity) <= epoch,
    );
  const isValid =
    epoch < current.epoch &&
    topology !== undefined &&
    offsets.every(({ topic, partition }) =>
      readersOf(topology, topic).some((id) => isHeldSince(id, partition)),
    );
  if (!isValid) throw new Refusal("STALE_MEMBER_EPOCH");
}

function resume(draft: DecisionDraft, group: StreamsGroup): void {
  for (const member of group.members.values()) {
    startSessionTimer(draft, group, member.id);
    updateRevocationTimer(draft, group.id, member);
  }
  // Members remember the endpoint epoch of the previous coordinator, which is not in the log.
  // Counting from 0 again could reach that value and leave them with an outdated list.
  const resumed = { ...group, endpointEpoch: draft.now % 2 ** 31 };
  draft.put(resumed);
  try {
    // StreamsGroupDescribe needs the partition counts before the first heartbeat arrives.
    draft.put({ ...resumed, checked: checkTopology(group, draft.image) });
  } catch (error) {
    // Every heartbeat reports it.
    if (!(error instanceof Refusal)) throw error;
  }
}
