// An operator who has controllers vote and vote no more (KIP-853), one at a time, while everything
// else goes wrong: down to one that votes alone, up to all that there are.

import { type Random, reason, sleep, type Uuid } from "@odradek/base";
import { errorName } from "@odradek/protocol/errors";
import { AddRaftVoter } from "@odradek/protocol/messages/add_raft_voter";
import { RemoveRaftVoter } from "@odradek/protocol/messages/remove_raft_voter";
import type { VotersPromise } from "../checkers/control_plane/voters.ts";
import { between, oneOf } from "../workload/chances.ts";
import type { World } from "../world/world.ts";
import { Connections, TIMEOUT_MS } from "./connections.ts";
import { CONTROLLER_PORT, CONTROLLERS, hostOf } from "./properties.ts";

export interface VoterChangesOptions {
  readonly world: World;
  readonly voters: VotersPromise;
  /** All controllers, by the directory that each votes with. */
  readonly directories: ReadonlyMap<number, Uuid>;
  /** Who also asks by itself. */
  readonly joining: number | undefined;
  /** Called after a request that has removed `joining` from the voters, or may have. */
  readonly joiningRemoved: () => void;
  readonly stopping: AbortSignal;
}

const NAME = "recruiter";
const PAUSE_MS = [1000, 30_000] as const;
/** What was asked for without an answer may still be done for so long. */
const UNKNOWN_MS = 10_000;
/** So few are soon more. */
const FEW = 2;
/** Then another one is asked. */
const ELSEWHERE = ["NOT_LEADER_OR_FOLLOWER", "BROKER_NOT_AVAILABLE"];

export async function changeVoters(options: VoterChangesOptions): Promise<void> {
  await new Recruiter(options).run();
}

class Recruiter {
  readonly #options: VoterChangesOptions;
  readonly #random: Random;
  readonly #connections: Connections;
  /** As far as it knows. */
  readonly #voters = new Set<number>(CONTROLLERS);

  constructor(options: VoterChangesOptions) {
    this.#options = options;
    this.#random = options.world.chance();
    this.#connections = new Connections(options.world, NAME);
  }

  async run(): Promise<void> {
    while (await this.#rest(between(this.#random, ...PAUSE_MS))) {
      const others = [...this.#options.directories.keys()].filter((id) => !this.#voters.has(id));
      const isMore = this.#random.below(this.#voters.size <= FEW ? 5 : 2) > 0;
      if (this.#voters.size === 1 || (isMore && others.length > 0)) {
        await this.#change(oneOf(this.#random, others), true);
      } else await this.#change(oneOf(this.#random, [...this.#voters]), false);
    }
  }

  async #change(id: number, votes: boolean): Promise<void> {
    const { world: { transcript }, voters, joining, joiningRemoved } = this.#options;
    const before = voters.knows(id);
    voters.forget(id);
    const error = await this.#ask(id, votes);
    transcript.note(NAME, votes ? "adds" : "removes", `${id}: ${error ?? "no answer"}`);
    if (error === "NONE") {
      if (id !== joining) voters.changed(id, votes, before);
    } else if (error !== undefined && ELSEWHERE.includes(error)) {
      if (before !== undefined) voters.restore(id, before);
      return;
    } else await this.#rest(UNKNOWN_MS);
    if (id === joining && !votes && error !== "VOTER_NOT_FOUND") joiningRemoved();
    if (error === "NONE" || error === "DUPLICATE_VOTER" || error === "VOTER_NOT_FOUND") {
      if (votes) this.#voters.add(id);
      else this.#voters.delete(id);
    }
  }

  /** Of whoever leads; undefined: it is not known what has come of it. */
  async #ask(id: number, votes: boolean): Promise<string | undefined> {
    const { world, directories } = this.#options;
    let error = "NOT_LEADER_OR_FOLLOWER";
    for (const controller of directories.keys()) {
      try {
        error = await this.#askOne(controller, id, votes);
      } catch (failure) {
        world.transcript.note(NAME, "failed", reason(failure));
        return undefined;
      }
      if (!ELSEWHERE.includes(error)) return error;
    }
    return error;
  }

  async #askOne(controller: number, id: number, votes: boolean): Promise<string> {
    const peer = await this.#connections.to(controller).catch(() => undefined);
    if (peer === undefined) return "BROKER_NOT_AVAILABLE";
    const voterDirectoryId = this.#options.directories.get(id) as Uuid;
    const key = { clusterId: null, voterId: id, voterDirectoryId };
    const timing = { timeoutMs: TIMEOUT_MS };
    if (!votes) {
      const answer = await peer.ask(RemoveRaftVoter, { version: 0, body: key }, timing);
      return errorName(answer.errorCode);
    }
    const listeners = [{ name: "CONTROLLER", host: hostOf(id), port: CONTROLLER_PORT }];
    const body = { ...key, ...timing, listeners, ackWhenCommitted: true };
    return errorName((await peer.ask(AddRaftVoter, { version: 1, body }, timing)).errorCode);
  }

  /** False: it is time to stop. */
  async #rest(ms: number): Promise<boolean> {
    const { world: { clock }, stopping } = this.#options;
    await sleep(clock, ms, stopping).catch(() => undefined);
    return !stopping.aborted;
  }
}
