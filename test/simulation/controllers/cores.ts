// What the consensus cores of all nodes do, seen from outside: each step of each core in this
// thread, with what it was told and what it wants done. Counts the roles that nodes take, from
// which to which, and what becomes of what they ask each other.

import {
  type AnsweredEvent,
  type Effect,
  type RaftEffects,
  type Event,
  Raft,
  type RaftRequest,
  type ReplicaKey,
  type RoleName,
} from "@odradek/raft";
import type { Asked, Covered } from "./coverage.ts";

type Count = (what: Covered) => void;

interface Known {
  role: RoleName;
  self: ReplicaKey | undefined;
  /** What it has asked and has no answer to, by correlation. */
  readonly asked: Map<number, Asked>;
}

/** Until the returned function is called. */
export function countSteps(count: Count): () => void {
  const cores = new WeakMap<Raft, Known>();
  const { step } = Raft.prototype;
  Raft.prototype.step = function (this: Raft, event: Event, now: number): RaftEffects {
    const { role } = this.state;
    const effects = step.call(this, event, now);
    let known = cores.get(this);
    if (known === undefined) {
      known = { role: role.name, self: undefined, asked: new Map() };
      cores.set(this, known);
    }
    countAnswer(event, known, count);
    for (const effect of effects) countEffect(this, effect, { known, event, count });
    return effects;
  };
  return () => void (Raft.prototype.step = step);
}

function countAnswer(event: Event, { asked }: Known, count: Count): void {
  if (event.type !== "answered" && event.type !== "unanswered") return;
  const what = asked.get(event.correlation);
  if (what === undefined) return;
  asked.delete(event.correlation);
  count(`${what} ${event.type === "answered" ? outcomeOf(event) : "unanswered"}` as Covered);
}

function outcomeOf({ response }: AnsweredEvent): string {
  if (response.refused !== undefined) return "refused";
  if (response.type === "vote") return response.granted ? "granted" : "refused";
  if (response.type === "fetch") return response.result?.is ?? "refused";
  return "taken";
}

function countEffect(
  core: Raft,
  effect: Effect,
  { known, event, count }: { readonly known: Known; readonly event: Event; readonly count: Count },
): void {
  if (effect.type === "became") {
    count(`${known.role} → ${effect.role}` as Covered);
    known.role = effect.role;
    const isVoter = known.self === undefined || core.state.voters.has(known.self);
    count(`${isVoter ? "" : "observer "}${effect.role}` as Covered);
  } else if (effect.type === "send") {
    known.asked.set(effect.correlation, nameOf(effect.request));
    if (effect.request.type === "fetch") known.self = effect.request.replica;
  } else if (effect.type === "votersChanged" && event.type === "voterChange") {
    count("refused" in effect.outcome ? "voter changes refused" : VOTERS[event.change.kind]);
  }
}

const VOTERS = { add: "voters added", update: "voters updated",
  upgrade: "voters updated", remove: "voters removed" } as const;

const NAMES = {
  beginQuorumEpoch: "begin epoch",
  endQuorumEpoch: "end epoch",
  fetch: "fetch",
  fetchSnapshot: "snapshot",
} as const;

function nameOf(request: RaftRequest): Asked {
  if (request.type === "vote") return request.isPreVote ? "pre-vote" : "vote";
  return NAMES[request.type];
}
