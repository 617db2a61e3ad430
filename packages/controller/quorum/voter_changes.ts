// Changes of who votes (KIP-853), as an operator or a voter asks for them: what the core does not
// look at is looked at here, and whoever asks hears of it once the new voters have committed it.

import { type Address, type Clock, type Uuid, ZERO_UUID } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { KRAFT_VERSION } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import {
  type RaftEndpoint,
  isDynamic,
  isVoterChangeUnderWay,
  type ReplicaKey,
  type State,
  type Voter,
  type VoterChangeEvent,
  VoterSet,
} from "@odradek/raft";
import { isSameVoter } from "./own_vote.ts";
import { NoAnswer } from "./replicas.ts";

export type KraftVersions = Voter["kraftVersions"];

/** The quorum, as far as it is needed here. */
export interface ChangedQuorum {
  readonly state: State;
  changeVoters(change: VoterChangeEvent["change"]): Promise<number>;
  whenCommitted(endOffset: number): Promise<void>;
}

export interface VoterChangesOptions {
  readonly quorum: ChangedQuorum;
  /** Which kraft versions a node says that it speaks. Throws NoAnswer. */
  readonly versionsOf: (voter: Address & Pick<ReplicaKey, "id">) => Promise<KraftVersions>;
  /** The name of the listener by which voters reach each other. */
  readonly listenerName: string;
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly fetchTimeoutMs: number;
}

export interface JoiningVoter extends ReplicaKey {
  readonly endpoints: readonly RaftEndpoint[];
}

/** What the metadata is kept by is voted on by those that their records name. */
const DYNAMIC = 1;

export class VoterChanges {
  readonly #options: VoterChangesOptions;
  /** One at a time. */
  #isBusy = false;

  constructor(options: VoterChangesOptions) {
    this.#options = options;
  }

  /** Refuses with what Kafka refuses, and with its words. */
  async add(voter: JoiningVoter, { ackWhenCommitted }: { readonly ackWhenCommitted: boolean }) {
    this.#checkLeads();
    checkKey(voter, "Add");
    const address = this.#addressOf(voter);
    await this.#alone(async () => {
      this.#checkMayChange("adding");
      const { voters } = this.#options.quorum.state;
      if (voters.get(voter.id) !== undefined) {
        const known = `is already part of the set of voters ${keysText(voters)}.`;
        throw new Refusal("DUPLICATE_VOTER", `The voter id for ${keyText(voter)} ${known}`);
      }
      const kraftVersions = await this.#versionsOf(voter, address);
      const change = { kind: "add", voter: { ...voter, kraftVersions } } as const;
      const endOffset = await this.#change(change, () =>
        `Aborted add voter operation for ${keyText(voter)} since it is lagging behind`);
      if (ackWhenCommitted) await this.#whenCommitted(endOffset);
    });
  }

  async remove(voter: ReplicaKey): Promise<void> {
    this.#checkLeads();
    checkKey(voter, "Remove");
    await this.#alone(async () => {
      this.#checkMayChange("removing");
      const { voters } = this.#options.quorum.state;
      const missing = `Cannot remove voter ${keyText(voter)} from the set of voters`;
      const endOffset = await this.#change({ kind: "remove", voter }, () =>
        `${missing} ${keysText(voters)}`);
      await this.#whenCommitted(endOffset);
    });
  }

  /**
   * Records a voter's endpoints and supported versions. Kafka's followers send them to each new
   * leader and do not fetch until the response arrives, so it must not wait for the commit.
   */
  async update(voter: Voter, epoch: number): Promise<void> {
    this.#checkLeads();
    const { state } = this.#options.quorum;
    if (epoch > state.epoch) throw new Refusal("UNKNOWN_LEADER_EPOCH");
    if (epoch < state.epoch) throw new Refusal("FENCED_LEADER_EPOCH");
    this.#addressOf(voter);
    const { min, max } = voter.kraftVersions;
    if (min > this.#kraftVersion || max < this.#kraftVersion) throw new Refusal("INVALID_REQUEST");
    const known = state.voters.has(voter) ? state.voters.get(voter.id) : undefined;
    if (known === undefined) throw new Refusal("VOTER_NOT_FOUND");
    // After a VotersRecord at kraft.version 0, Kafka can never write a snapshot again.
    if (this.#kraftVersion < DYNAMIC || isSameVoter(known, voter)) return;
    await this.#alone(async () => void (await this.#change({ kind: "update", voter })));
  }

  /**
   * Makes a static quorum dynamic (kraft.version 1). `self` is the leader. All voters must be
   * running, because only their fetches reveal their directory ids.
   */
  async upgrade(self: ReplicaKey, validateOnly: boolean): Promise<void> {
    const { quorum } = this.#options;
    await this.#alone(async () => {
      const { voters: configured, voterHistory } = quorum.state;
      // An earlier request may have timed out before the commit.
      let endOffset = (voterHistory.latestOffset ?? -1) + 1;
      if (!isDynamic(configured)) {
        const identify = (voter: Voter): Voter | Promise<Voter> =>
          voter.id === self.id ? { ...voter, ...self } : this.#identified(voter);
        const voters = new VoterSet(await Promise.all([...configured].map(identify)));
        if (validateOnly) return;
        endOffset = await this.#change({ kind: "upgrade", voters });
      }
      await this.#whenCommitted(endOffset);
    }).catch((error: unknown) => {
      const isDeposed = error instanceof Refusal && quorum.state.role.name !== "leader";
      throw isDeposed ? new Refusal("NOT_CONTROLLER") : error;
    });
  }

  /** Adds the directory id and the supported versions to a static voter. */
  async #identified(voter: Voter): Promise<Voter> {
    const { quorum, versionsOf, clock, fetchTimeoutMs } = this.#options;
    const reject = (why: string): never => {
      const what = `Cannot upgrade ${KRAFT_VERSION} to ${DYNAMIC}: voter ${voter.id}`;
      throw new Refusal("INVALID_UPDATE_VERSION", `${what} ${why}`);
    };
    const target = { ...this.#addressOf(voter), id: voter.id };
    const kraftVersions = await versionsOf(target).catch((error: unknown) => {
      if (!(error instanceof NoAnswer)) throw error;
      return reject("is unreachable; start it first");
    });
    if (kraftVersions.max < DYNAMIC) return reject("does not support it; upgrade that node first");
    const { role } = quorum.state;
    // After a disk replacement, the former directory has a recent fetch too.
    const [fetching, ...others] = [...(role.name === "leader" ? role.progress.values() : [])]
      .filter(({ replica }) => replica.id === voter.id && replica.directoryId !== ZERO_UUID)
      .filter(({ fetchedAtMs }) => clock.monotonic() - fetchedAtMs <= fetchTimeoutMs);
    if (fetching === undefined || others.length > 0) {
      return reject("is not following the leader with one directory id yet; retry later");
    }
    return { ...voter, directoryId: fetching.replica.directoryId, kraftVersions };
  }

  get #kraftVersion(): number {
    return isDynamic(this.#options.quorum.state.voters) ? DYNAMIC : 0;
  }

  #checkLeads(): void {
    if (this.#options.quorum.state.role.name === "leader") return;
    throw new Refusal("NOT_LEADER_OR_FOLLOWER");
  }

  #checkMayChange(what: string): void {
    const level = this.#kraftVersion;
    if (level < DYNAMIC) {
      const why = `because the ${KRAFT_VERSION} feature is ${level}`;
      throw new Refusal("UNSUPPORTED_VERSION", `Cluster doesn't support ${what} voter ${why}`);
    }
    if (!isVoterChangeUnderWay(this.#options.quorum.state)) return;
    throw late("waiting for voters to commit the latest voter change");
  }

  async #alone(work: () => Promise<void>): Promise<void> {
    if (this.#isBusy) throw late("waiting for leader to handle previous voter change request");
    this.#isBusy = true;
    try {
      await work();
    } finally {
      this.#isBusy = false;
    }
  }

  /** `why`: in words, for what the core refuses besides what was looked at before. */
  async #change(change: VoterChangeEvent["change"], why?: () => string): Promise<number> {
    try {
      return await this.#options.quorum.changeVoters(change);
    } catch (error) {
      if (!(error instanceof Refusal) || why === undefined) throw error;
      throw new Refusal(error.error, why());
    }
  }

  async #whenCommitted(endOffset: number): Promise<void> {
    const { quorum, clock, timeoutMs } = this.#options;
    const isCommitted = await within(clock, timeoutMs, quorum.whenCommitted(endOffset));
    if (!isCommitted) throw new Refusal("REQUEST_TIMED_OUT");
  }

  async #versionsOf(voter: ReplicaKey, address: Address): Promise<KraftVersions> {
    let versions: KraftVersions;
    try {
      versions = await this.#options.versionsOf({ ...address, id: voter.id });
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
      const why = "since API_VERSIONS returned an error BROKER_NOT_AVAILABLE";
      throw new Refusal("REQUEST_TIMED_OUT", `Aborted add voter operation for ${why}`);
    }
    const { min, max } = versions;
    if (min <= DYNAMIC && max >= DYNAMIC) return versions;
    const why = `since the ${KRAFT_VERSION} range (min: ${min}, max: ${max}`;
    throw new Refusal(
      "INVALID_REQUEST",
      `Aborted add voter operation for ${keyText(voter)} ${why} doesn't support the finalized ` +
        `version ${DYNAMIC}`,
    );
  }

  #addressOf({ endpoints }: JoiningVoter): Address {
    const { listenerName } = this.#options;
    const found = endpoints.find(({ name }) => name === listenerName);
    if (found !== undefined) return { host: found.host, port: found.port };
    const given = endpoints.map(({ name, host, port }) => `ListenerName(${name})=${host}:${port}`);
    throw new Refusal(
      "INVALID_REQUEST",
      `Add voter request didn't include the endpoint (Endpoints(endpoints={${given.join(", ")}}` +
        `)) for the default listener ListenerName(${listenerName})`,
    );
  }
}

function checkKey({ id, directoryId }: ReplicaKey, what: string): void {
  if (id >= 0 && directoryId !== ZERO_UUID) return;
  throw new Refusal("INVALID_REQUEST", `${what} voter request didn't include a valid voter`);
}

function late(what: string): Refusal {
  return new Refusal("REQUEST_TIMED_OUT", `Request timed out ${what}`);
}

function keyText({ id, directoryId }: { readonly id: number; readonly directoryId: Uuid }): string {
  return `ReplicaKey(id=${id}, directoryId=${directoryId})`;
}

function keysText(voters: Iterable<ReplicaKey>): string {
  return `[${[...voters].map(keyText).join(", ")}]`;
}
