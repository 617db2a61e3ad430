// What this controller sees to itself of who votes (KIP-853, KIP-1186): a voter that listens
// elsewhere than the others believe says so, and one that is to join by itself asks to vote, in the
// place of whoever had its id before.

import { type Clock, sleep } from "@odradek/base";
import type { RareLines } from "@odradek/network";
import type { ErrorName } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import {
  type RaftEndpoint,
  isDynamic,
  type ReplicaKey,
  type State,
  type Voter,
  type VoterSet,
} from "@odradek/raft";

export type OwnVoteStep =
  | { readonly is: "nothing" }
  | { readonly is: "update" | "join"; readonly voter: Voter }
  /** It has another directory now: the old one is to vote no more. */
  | { readonly is: "leave"; readonly voter: ReplicaKey }
  /** The same, of one that does not join by itself: whoever runs it must see to that. */
  | { readonly is: "wait"; readonly voter: ReplicaKey };

export interface OwnVote {
  readonly self: Voter;
  /** It joins without being asked to (`controller.quorum.auto.join.enable`). */
  readonly joins: boolean;
}

const NOTHING = { is: "nothing" } as const;

/** What should be done now, by the voters that this node knows. */
export function ownVoteStep(voters: VoterSet, { self, joins }: OwnVote): OwnVoteStep {
  const known = voters.get(self.id);
  // Static voters are what the configuration says; who knows no voters has to learn of them first.
  if (!isDynamic(voters)) return NOTHING;
  if (known === undefined) return joins ? { is: "join", voter: self } : NOTHING;
  if (known.directoryId !== self.directoryId) {
    const { id, directoryId } = known;
    return { is: joins ? "leave" : "wait", voter: { id, directoryId } };
  }
  return isSameVoter(known, self) ? NOTHING : { is: "update", voter: self };
}

export function isSameVoter(one: Voter, other: Voter): boolean {
  const { min, max } = one.kraftVersions;
  return min === other.kraftVersions.min && max === other.kraftVersions.max &&
    textOf(one.endpoints) === textOf(other.endpoints);
}

function textOf(endpoints: readonly RaftEndpoint[]): string {
  return endpoints.map(({ name, host, port }) => `${name}://${host}:${port}`).sort().join(",");
}

/** False while a voter change can still be truncated, or the node replays earlier voter sets. */
export function hasCommittedVoters(state: State): boolean {
  const { role, log, epoch, highWatermark, voterHistory } = state;
  const isCaughtUp =
    role.name === "leader" ||
    (role.name === "follower" && role.isHeard && highWatermark >= role.leaderHighWatermark);
  return isCaughtUp && log.lastEpoch === epoch && (voterHistory.latestOffset ?? -1) < highWatermark;
}

export type ToTake = Exclude<OwnVoteStep, { readonly is: "nothing" | "wait" }>;

export interface OwnVoteOptions extends OwnVote {
  readonly voters: () => VoterSet;
  /** Whether this process has been a committed voter, even if only between two checks. */
  readonly hasBeenVoter?: () => boolean;
  /** Rejects where it cannot be done now. */
  readonly take: (step: ToTake) => Promise<unknown>;
  readonly clock: Clock;
  readonly lines: RareLines;
  readonly signal: AbortSignal;
}

/** Between two looks: voters change seldom, and whoever wants to join has to catch up first. */
const LOOK_MS = 1000;

/** By themselves they pass: nobody leads yet, or this node has to catch up first. */
const PASSING = new Set<ErrorName>(["NOT_LEADER_OR_FOLLOWER", "REQUEST_TIMED_OUT"]);

const UNDONE: Readonly<Record<ToTake["is"], string>> = {
  join: "This controller is not a voter yet",
  leave: "This controller's former directory is still a voter",
  update: "The voters do not have this controller's endpoints and supported versions yet",
};

/** Resolves when the signal aborts. */
export async function keepOwnVote(options: OwnVoteOptions): Promise<void> {
  const { self, voters, hasBeenVoter, take, clock, lines, signal } = options;
  while (!signal.aborted) {
    // A voter that an operator removes must not undo that by joining again before it is stopped.
    const joins = options.joins && hasBeenVoter?.() !== true;
    const step = ownVoteStep(voters(), { self, joins });
    if (step.is === "wait") tellWaiting(options, step.voter);
    else if (step.is !== "nothing") {
      await take(step).catch((error: unknown) => {
        if (!signal.aborted) tellUndone(lines, step, error);
      });
    }
    await sleep(clock, LOOK_MS, signal).catch(() => undefined);
  }
}

function tellUndone(lines: RareLines, { is: step }: ToTake, error: unknown): void {
  const name = error instanceof Refusal ? error.error : undefined;
  const why = error instanceof Error ? error.message : String(error);
  lines.write(`${step} ${name}`, {
    level: name !== undefined && PASSING.has(name) ? "info" : "warn",
    fields: { step, error: name },
    text: `${UNDONE[step]}; retrying every ${LOOK_MS / 1000} s: ${why}`,
  });
}

function tellWaiting({ self, lines }: OwnVoteOptions, { id, directoryId }: ReplicaKey): void {
  const ways = `restore directory ${directoryId}, or remove that voter with odradek quorum ` +
    "remove-controller and add this one with add-controller";
  lines.write("wait", {
    level: "warn",
    fields: { votes: directoryId, own: self.directoryId },
    text: `Voter ${id} has directory id ${directoryId}, but this controller has ` +
      `${self.directoryId}, so it is only an observer; ${ways}`,
  });
}
