// Tells whether a majority has heard this leader lately. `quorum.ts` asks before it answers reads:
// if not, there may be a newer leader, and this one's state may be out of date.

import type { Clock, Epoch } from "@odradek/base";
import type { RaftEffects, Event, Raft, RaftConfig, ReplicaKey, State } from "@odradek/raft";
import { majority, majoritySignAtMs, replicaText } from "@odradek/raft";

/** `fetchedAtMs`: when the last answer was sent that the replica has received for certain. */
interface Heard {
  readonly replica: ReplicaKey;
  readonly fetchedAtMs: number;
}

const NOBODY: ReadonlyMap<string, Heard> = new Map();

/**
 * Knows what the followers of this leader have heard of it.
 *
 * Followers elect another leader when they have not heard theirs for a fetch timeout, or at once
 * when their connection to it has ended. They end it themselves after a request timeout. So a
 * replica counts only if it has heard this leader within the shorter of both, over a connection
 * that is still open. A process that stood still for that long (SIGSTOP, a machine that slept)
 * resigns: it cannot tell which of the requests that it finds are old.
 *
 * A request alone does not show that the follower has heard its leader. Without that rule: (1) the
 * way from a leader to its followers is cut; (2) they miss its answers, and ask again; (3) a fetch
 * timeout later they elect another leader, which creates a topic; (4) the old one, asked a moment
 * ago, says that there is none. A follower that asks again over the same connection has heard what
 * was sent there before.
 */
export class MajorityContact {
  readonly #self: ReplicaKey;
  readonly #silenceMsMax: number;
  readonly #clock: Clock;
  #steppedAtMs = 0;
  /** The time before the last event, if it was too long for a leader; otherwise 0. */
  pauseMs = 0;
  /** By `replicaText`. */
  readonly #heard = new Map<string, Heard>();
  /** The epoch in which they have heard that. */
  #epoch: Epoch | undefined;
  /** The last answer sent over each connection. */
  readonly #sent = new WeakMap<object, { readonly epoch: Epoch; readonly atMs: number }>();

  constructor(self: ReplicaKey, { fetchTimeoutMs, requestTimeoutMs }: RaftConfig, clock: Clock) {
    this.#self = self;
    this.#silenceMsMax = Math.min(fetchTimeoutMs, requestTimeoutMs);
    this.#clock = clock;
  }

  /** Whether this node leads and a majority still follows it. */
  isFollowed({ role, epoch, voters }: State): boolean {
    if (role.name !== "leader") return false;
    const progress = epoch === this.#epoch ? this.#heard : NOBODY;
    const signs = { progress, sinceMs: Number.NEGATIVE_INFINITY };
    const heardMs = majoritySignAtMs(voters, this.#self, signs);
    return this.#clock.monotonic() - heardMs <= this.#silenceMsMax;
  }

  /** Notes that a replica asks. False: it has not heard this epoch over this connection yet. */
  asked(replica: ReplicaKey, connection: object, epoch: Epoch): boolean {
    const sent = this.#sent.get(connection);
    if (sent?.epoch !== epoch) return false;
    if (this.#epoch !== epoch) this.#heard.clear();
    this.#epoch = epoch;
    this.#heard.set(replicaText(replica), { replica, fetchedAtMs: sent.atMs });
    return true;
  }

  /** Notes that an answer is about to leave that says who leads. */
  answered(connection: object, epoch: Epoch): void {
    this.#sent.set(connection, { epoch, atMs: this.#clock.monotonic() });
  }

  /** Notes that the connection has ended over which a replica asked. */
  left(replica: ReplicaKey): void {
    this.#heard.delete(replicaText(replica));
  }

  /** Passes an event to the core. A leader whose process stood still for too long resigns first. */
  step(raft: Raft, event: Event): RaftEffects {
    const nowMs = this.#clock.monotonic();
    const isLate = nowMs - this.#steppedAtMs > this.#silenceMsMax;
    this.pauseMs = isLate ? nowMs - this.#steppedAtMs : 0;
    this.#steppedAtMs = nowMs;
    const { role, voters } = raft.state;
    const stoodStill = isLate && role.name === "leader" && majority(voters.size) > 1;
    const first = stoodStill ? raft.step({ type: "resign" }, nowMs) : [];
    return [...first, ...raft.step(event, nowMs)];
  }
}

/** Why a step has ended a leadership. Undefined if that was requested. */
export function resignationReason(
  before: State,
  after: State,
  { event, pauseMs }: { readonly event: Event; readonly pauseMs: number },
): string | undefined {
  if (event.type === "resign" || after.voters.get(before.leaderId) === undefined) return undefined;
  if (after.isDiskStalled) return "the disk of the metadata log is stalled";
  if (pauseMs > 0) return `this node was paused or cut off for ${Math.round(pauseMs)} ms`;
  if (after.epoch > before.epoch) return `another voter has begun epoch ${after.epoch}`;
  return "a majority of the voters has not fetched in time";
}
