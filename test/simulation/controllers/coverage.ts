// What has happened to the controllers of a simulated cluster, counted by name.

import { FAULTS } from "../cluster/coverage.ts";
import { Counts } from "../run/counts.ts";

/** What nodes are to their quorum. Who does not vote only follows, or has just been removed. */
const ROLES = [
  "unattached",
  "prospective",
  "candidate",
  "leader",
  "follower",
  "resigned",
  "observer unattached",
  "observer follower",
  "observer resigned",
] as const;

/**
 * As packages/raft/roles/role.ts draws them, and from a role to itself in another epoch. All others
 * cannot be: who campaigns or leads has to be what comes before that, and the core asserts it.
 */
const TRANSITIONS = [
  "unattached → unattached",
  "unattached → prospective",
  "unattached → follower",
  "prospective → unattached",
  "prospective → candidate",
  "prospective → follower",
  "candidate → unattached",
  "candidate → prospective",
  "candidate → leader",
  "candidate → follower",
  "leader → unattached",
  "leader → follower",
  "leader → resigned",
  "follower → unattached",
  "follower → prospective",
  "follower → follower",
  "resigned → unattached",
  "resigned → follower",
] as const;

/** What becomes of what nodes ask each other. */
const OUTCOMES = [
  "pre-vote granted",
  "pre-vote refused",
  "pre-vote unanswered",
  "vote granted",
  "vote refused",
  "vote unanswered",
  "begin epoch taken",
  "begin epoch refused",
  "begin epoch unanswered",
  "end epoch taken",
  "end epoch refused",
  "end epoch unanswered",
  "fetch records",
  "fetch diverging",
  "fetch snapshot",
  "fetch refused",
  "fetch unanswered",
  "snapshot taken",
  "snapshot refused",
  "snapshot unanswered",
] as const;

export const COVERED = [
  ...FAULTS,
  "full disks",
  "flapping connections",
  "brokers unplugged",
  "leaders alone",
  "two leaders",
  "blackouts",
  "slow elections",
  "hung syncs",
  "quorum leaders",
  "follows",
  "restores",
  "comparisons",
  "fences",
  "fences timed",
  "fences withheld",
  "unfences",
  "topics made",
  "topics deleted",
  "topics found",
  "topics missed",
  "topics contended",
  "not controller",
  "unknown outcomes",
  "voters added",
  "voters removed",
  "voters updated",
  "voter changes refused",
  ...ROLES,
  ...TRANSITIONS,
  ...OUTCOMES,
] as const;

export type Covered = typeof COVERED[number];
export type Coverage = Counts<Covered>;

/** What is asked of another node. */
export type Asked = "pre-vote" | "vote" | "begin epoch" | "end epoch" | "fetch" | "snapshot";

export function emptyCoverage(): Coverage {
  return new Counts(COVERED);
}
