// Bugs of the group coordinator that the simulation of groups must detect.

import type { PlantedBug } from "../planted/planted_bug.ts";

const GROUPS = "packages/broker/groups";

const CONSUMER_BUGS: readonly PlantedBug[] = [
  {
    name: "held_partition_assigned",
    file: `${GROUPS}/consumer/reconcile.ts`,
    text: "const count = countOf(partition);",
    instead: "const count = 0;",
    caughtBy: ["single_owner", "fenced_commit"],
  },
  {
    name: "silence_counts_as_revocation",
    file: `${GROUPS}/consumer/reconcile.ts`,
    text: "owned === null || overlaps(owned, held)",
    instead: "owned !== null && overlaps(owned, held)",
    caughtBy: ["single_owner"],
  },
  {
    name: "released_partition_stays_held",
    file: `${GROUPS}/consumer/holders.ts`,
    text: "countChanged(before, after, -1);",
    instead: "",
    caughtBy: ["convergence"],
  },
  {
    name: "lost_response_fences_member",
    file: `${GROUPS}/epochs/members.ts`,
    text: "if (hasMissedResponse && ownsOnlyAssigned()) return;",
    instead: "",
    caughtBy: ["membership"],
  },
  {
    name: "running_instance_replaced",
    seed: 7,
    file: `${GROUPS}/epochs/members.ts`,
    text: "isReplaceable(holder)",
    instead: "true",
    caughtBy: ["single_owner", "membership"],
  },
  {
    name: "stale_epoch_commits",
    seed: 3,
    file: `${GROUPS}/consumer/group_type.ts`,
    text: "if (!isHeldSince) throw staleEpoch(member);",
    instead: "",
    caughtBy: ["fenced_commit"],
  },
  {
    name: "sessions_not_resumed",
    file: `${GROUPS}/consumer/group_type.ts`,
    text: "renewMemberSession(draft, group.id, member);",
    instead: "",
    caughtBy: ["convergence"],
  },
  {
    name: "rebalance_timer_not_cancelled",
    file: `${GROUPS}/consumer/reconcile.ts`,
    text: "else cancelMemberTimer(draft, timer);",
    instead: "",
    caughtBy: ["membership", "single_owner"],
  },
  {
    name: "background_assignment_never_ends",
    seed: 13,
    file: `${GROUPS}/epochs/targets.ts`,
    text: "setPending(draft, job.group, undefined);",
    instead: "",
    caughtBy: ["convergence"],
  },
  {
    name: "topic_change_unnoticed",
    seed: 6,
    file: `${GROUPS}/consumer/members.ts`,
    text: "isOutdated || hash !== group.metadataHash",
    instead: "isOutdated",
    caughtBy: ["convergence"],
  },
  {
    name: "uniform_does_not_rebalance",
    file: `${GROUPS}/assignors/uniform.ts`,
    text: "best.load + 2 >",
    instead: "best.load + 3 >",
    caughtBy: ["convergence"],
  },
];

const STREAMS_BUGS: readonly PlantedBug[] = [
  {
    name: "task_twice_in_process",
    file: `${GROUPS}/streams/decide/reconcile.ts`,
    text: "metadata.processId === member.metadata.processId",
    instead: "false",
    caughtBy: ["single_owner"],
  },
  {
    name: "silence_releases_tasks",
    file: `${GROUPS}/streams/decide/reconcile.ts`,
    text: "owned === undefined || ",
    instead: "owned !== undefined && ",
    caughtBy: ["single_owner"],
  },
  {
    name: "hung_member_keeps_tasks",
    seed: 4,
    file: `${GROUPS}/streams/decide/members.ts`,
    text: "if (isRevoking) startMemberTimer(draft, timer, metadata.rebalanceTimeoutMs);",
    instead: "if (isRevoking) return;",
    caughtBy: ["convergence"],
  },
  {
    name: "stale_task_commits",
    seed: 2,
    file: `${GROUPS}/streams/group_type.ts`,
    text: 'if (!isValid) throw new Refusal("STALE_MEMBER_EPOCH");',
    instead: "",
    caughtBy: ["fenced_commit"],
  },
];

const OTHER_BUGS: readonly PlantedBug[] = [
  {
    name: "old_generation_commits",
    seed: 4,
    file: `${GROUPS}/classic/group_type.ts`,
    text: "generationId: generation };",
    instead: "generationId: group.generation };",
    caughtBy: ["fenced_commit"],
  },
  {
    name: "upgrade_forgets_revocations",
    seed: 3,
    file: `${GROUPS}/migration/upgrade.ts`,
    text: "converter.withRevoking(one)",
    instead: "one.member",
    caughtBy: ["single_owner"],
  },
  {
    name: "deleted_topic_takes_all_offsets",
    file: `${GROUPS}/decide/chores.ts`,
    text: `allOffsets(offsetsOf(draft.state, groupId), idsByName)) {
    // There may be another topic of that name by now.
    if (one.topicId !== ZERO_UUID && one.topicId !== idsByName.get(one.topic)) continue;`,
    instead: "allOffsets(offsetsOf(draft.state, groupId))) {",
    caughtBy: ["committed_offsets"],
  },
];

export const GROUP_BUGS: readonly PlantedBug[] = [...CONSUMER_BUGS, ...STREAMS_BUGS, ...OTHER_BUGS];
