// Bugs of the quorum and of the active controller that a simulated control plane must notice.

import type { PlantedBug } from "./planted_bug.ts";

const CONTROLLER = "packages/controller/controller.ts";
const OUTSIDE = ["committed_agrees", "linear_topics", "metadata_image", "one_leader"] as const;

export const CONTROLLER_BUGS: readonly PlantedBug[] = [
  {
    // What was decided is answered when it is committed.
    name: "decided_answered_before_commit",
    file: CONTROLLER,
    text: "return { reply, committed };\n",
    instead: "return { reply, committed: Promise.resolve(void committed.catch(String)) };\n",
    caughtBy: OUTSIDE,
    seed: 3,
  },
  {
    // A lost leadership takes with it what was appended only.
    name: "next_kept_without_leadership",
    file: CONTROLLER,
    text: "    this.#versions = [];\n    this.#next = this.#committed;\n    this.#epoch = epoch;\n",
    instead: "    this.#epoch = epoch;\n",
    caughtBy: [...OUTSIDE, "no_bugs", "liveness"],
    seed: 3,
  },
  {
    // A leader that is none any more must hear of it before it answers, also when nothing changes.
    name: "stale_answers_of_lost_leader",
    file: CONTROLLER,
    text: "committed: quorum.whenCurrent(nextOffset) };",
    instead: "committed: Promise.resolve() };",
    // A broker that was told of a registration that is lost never starts.
    caughtBy: [...OUTSIDE, "liveness"],
  },
  {
    // Raft §5.3: committed by a majority.
    name: "controllers_commit_by_one_less",
    file: "packages/raft/quorum.ts",
    text: "descending[majority(reached.length) - 1]",
    instead: "descending[Math.max(majority(reached.length) - 2, 0)]",
    caughtBy: [...OUTSIDE, "no_bugs", "liveness"],
  },
  {
    // KIP-595: a Fetch says what is durable.
    name: "controllers_fetch_on_before_sync",
    file: "packages/raft/roles/follower.ts",
    text: " &&\n    durableEndOffset === log.endOffset;",
    instead: " &&\n    durableEndOffset <= log.endOffset;",
    caughtBy: [...OUTSIDE, "no_bugs", "liveness"],
    seed: 9,
  },
  {
    // What is decided on is what has been appended, committed or not: else it is decided twice.
    name: "decided_on_committed",
    file: CONTROLLER,
    text: "decision(this.#next.image, given)",
    instead: "decision(this.#committed.image, given)",
    caughtBy: [...OUTSIDE, "no_bugs"],
  },
  {
    // KIP-630: a snapshot holds everything below its end.
    name: "snapshot_without_tail",
    file: "packages/controller/snapshots/write.ts",
    text: "const records = imageRecords(image);",
    instead: "const records = [...imageRecords(image)].slice(0, -1);",
    caughtBy: [...OUTSIDE, "no_bugs", "liveness"],
  },
  {
    // A broker whose port refuses is gone: nobody waits for its session to end.
    name: "refusing_broker_not_fenced",
    file: "packages/controller/sessions/fencing.ts",
    text: "const PROBES = 3;\n",
    instead: "const PROBES = 300;\n",
    caughtBy: ["fencing"],
    seed: 2,
  },
  {
    // So many brokers at once are not gone: it is the way to them that is.
    name: "unplugged_brokers_fenced",
    file: "packages/controller/sessions/broker_sessions.ts",
    text: "together.size * 2 > heard.length",
    instead: "together.size * 2 < 0",
    caughtBy: ["fencing"],
  },
  {
    // KIP-853: a leader that is removed gives up when the others have committed that.
    name: "removed_leader_leads_on",
    file: "packages/raft/roles/leader.ts",
    text: "return !isVoter && (",
    instead: "return !isVoter && state.epoch < 0 && (",
    caughtBy: ["voters"],
    seed: 3,
  },
  {
    // KIP-853: who votes stands in the log, behind what the newest snapshot says.
    name: "voters_of_log_forgotten",
    file: "packages/controller/quorum/first_voters.ts",
    text: "[{ offset: undefined, voters }, ...logged]",
    instead: "[{ offset: undefined, voters }, ...logged.slice(1)]",
    caughtBy: ["voters", "one_leader", "committed_agrees", "no_bugs", "liveness"],
    seed: 7,
  },
  {
    // KIP-853: a controller with auto-join becomes a voter, also after a removal and a restart.
    name: "controller_never_joins",
    file: "packages/controller/quorum/own_vote.ts",
    text: "options.joins && hasBeenVoter?.() !== true",
    instead: "false",
    caughtBy: ["liveness"],
    seed: 21,
  },
];
