// How a node asks the other replicas of the quorum: a connection to each for what waits (Fetch),
// one for what does not (votes), and to the controller one each for what this node's broker wants,
// and for what its clients want.

import {
  type Address,
  addressText,
  type Clock,
  epoch,
  Fault,
  NO_NODE,
  type NodeId,
  nodeId,
  type Random,
  ZERO_UUID,
} from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import {
  dialAny,
  isRefusedByPeer,
  type NodePeer,
  type NodeRoute,
  UnsupportedByNode,
  WrongNode,
} from "@odradek/network";
import { CredentialsUnavailable } from "@odradek/network/outgoing/peer_refused";
import { KRAFT_VERSION } from "@odradek/metadata";
import { BeginQuorumEpoch } from "@odradek/protocol/messages/begin_quorum_epoch";
import { EndQuorumEpoch } from "@odradek/protocol/messages/end_quorum_epoch";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { FetchSnapshot } from "@odradek/protocol/messages/fetch_snapshot";
import { Vote } from "@odradek/protocol/messages/vote";
import { Refusal } from "@odradek/protocol/refusal";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import type {
  RaftEndpoint,
  RaftFetchRequest,
  RaftFetchResponse,
  RaftRequest,
  RaftResponse,
  RaftVoteRequest,
  Voter,
} from "@odradek/raft";
import {
  type ControllerDialOptions,
  dialForRelay,
  dialVoter,
  isFromOtherCluster,
} from "./refused/dial_controller.ts";
import { Refusals } from "./refused/refusals.ts";
import { encodeBegin } from "./wire/begin_quorum_epoch.ts";
import { encodeEnd } from "./wire/end_quorum_epoch.ts";
import { decodeEpochAnswer } from "./wire/epoch_answer.ts";
import { decodeFetchAnswer, encodeFetch } from "./wire/fetch.ts";
import { decodeFetchSnapshotAnswer, encodeFetchSnapshot } from "./wire/fetch_snapshot.ts";
import type { NodeEndpoint } from "./wire/partition.ts";
import { emulatePreVote, type ProbeReplica } from "./wire/pre_vote.ts";
import { decodeVoteAnswer, encodeVote } from "./wire/vote.ts";

export interface ReplicasOptions extends NodeRoute {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  /** Where this node listens for the others. */
  readonly endpoints: readonly RaftEndpoint[];
  /** Who is asked as long as nothing is known (`controller.quorum.bootstrap.servers`). */
  readonly bootstrap: readonly Address[];
  /** Returns where a voter listens, if that is known. */
  readonly addressOf: (id: NodeId) => Address | undefined;
  /** The address in `controller.quorum.voters`, used in turns with the other after a failure. */
  readonly configuredAddressOf?: (id: NodeId) => Address | undefined;
  readonly clock: Clock;
  readonly random: Random;
  /** Limits the wait for an answer. A Fetch may also wait for records. */
  readonly timeoutMs: number;
  /** Limits the records that one request asks for. */
  readonly fetchBytesMax: number;
  /** Limits the part of a snapshot that one request asks for. */
  readonly sliceBytesMax: number;
  /** Called when a controller does not let this node in, once until it does. */
  readonly turnedAway: (by: Address, why: Fault) => void;
}

export interface RemoteAnswer {
  /** A Fetch with records has no result here: what they are, whoever takes them sees. */
  readonly response: RaftResponse;
  /** Records, or a slice of a snapshot. */
  readonly bytes: Uint8Array | undefined;
}

/** There is no answer. `isGone`: nobody is there, or the connection broke. */
export class NoAnswer extends Fault {
  readonly isGone: boolean;

  constructor(message: string, { isGone, cause }: { isGone: boolean; cause?: unknown }) {
    super("network", message, { cause });
    this.isGone = isGone;
  }
}

export type Relay = "relay" | "clients";
type Use = "log" | "votes" | Relay;

interface Call<A extends AnyApi> {
  readonly api: A;
  /** The highest version to use. */
  readonly version: number;
  readonly body: RequestDraft<A>;
  /** As all others, if absent. */
  readonly timeoutMs?: number;
  /** If the node lacks `version`, nothing is sent and this is the response. */
  readonly fallback?: Response<A> | undefined;
}

/** Stands for the response of a voter that has no pre-vote. */
const NO_PRE_VOTE: Response<typeof Vote> = { errorCode: 0, topics: [], nodeEndpoints: [] };

export class ReplicaLinks {
  readonly #options: ReplicasOptions;
  readonly #peers = new Map<string, Promise<NodePeer>>();
  /** The addresses of leaders in responses, which can be newer than the local metadata log. */
  readonly #told = new Map<NodeId, Address>();
  /** Why the last request to a node had no answer. */
  readonly #failures = new Map<NodeId, string>();
  /** The voters that are currently tried at another address than that in the metadata log. */
  readonly #atAlternative = new Set<NodeId>();
  readonly #refusals: Refusals;
  readonly #stopping = new AbortController();

  constructor(options: ReplicasOptions) {
    this.#options = options;
    const { clock, random, turnedAway } = options;
    // The route has already logged a wrong node.
    const tell = (by: Address, why: Fault) => {
      if (!(why instanceof WrongNode)) turnedAway(by, why);
    };
    this.#refusals = new Refusals({ clock, random, tell });
  }

  /** Undefined: the node has answered the last request, or was not asked. */
  failureOf(id: NodeId): string | undefined {
    return this.#failures.get(id);
  }

  /** Throws NoAnswer; Refusal if the other one does not take this node for one of its quorum. */
  async ask(to: NodeId, request: RaftRequest): Promise<RemoteAnswer> {
    const { clusterId } = this.#options;
    const own = { clusterId, endpoints: [...this.#options.endpoints] };
    switch (request.type) {
      case "vote":
        return await this.#requestVote(to, request);
      case "beginQuorumEpoch": {
        const call = { api: BeginQuorumEpoch, version: 1, body: encodeBegin(request, own) };
        const answer = decodeEpochAnswer(await this.#call(to, "votes", call));
        return bare({ type: request.type, ...answer });
      }
      case "endQuorumEpoch": {
        const call = { api: EndQuorumEpoch, version: 1, body: encodeEnd(request, own) };
        const answer = decodeEpochAnswer(await this.#call(to, "votes", call));
        return bare({ type: request.type, ...answer });
      }
      case "fetch": {
        const call = { api: Fetch, version: 18, body: encodeFetch(request, this.#options) };
        if (this.#failures.has(to)) this.#rediscover(to, request);
        const { response, records } = decodeFetchAnswer(await this.#call(to, "log", call));
        return { response: response satisfies RaftFetchResponse, bytes: records };
      }
      case "fetchSnapshot": {
        const body = encodeFetchSnapshot(request, this.#options);
        const call = { api: FetchSnapshot, version: 1, body };
        return decodeFetchSnapshotAnswer(await this.#call(to, "log", call));
      }
    }
  }

  async #requestVote(to: NodeId, request: RaftVoteRequest): Promise<RemoteAnswer> {
    const body = encodeVote(request, this.#options.clusterId);
    const fallback = request.isPreVote ? NO_PRE_VOTE : undefined;
    const answer = await this.#call(to, "votes", { api: Vote, version: 2, body, fallback });
    if (answer !== NO_PRE_VOTE) return bare(decodeVoteAnswer(answer));
    const probe: ProbeReplica = async (id, fetch) => (await this.probe(id, fetch)).response;
    return bare(await emulatePreVote(request, probe));
  }

  /**
   * Fetches one batch without acknowledging anything. It avoids the connection of the node's own
   * Fetch, which the leader attributes to the first replica that it sees on it. Throws as `ask`.
   */
  async probe(to: NodeId, request: RaftFetchRequest): Promise<RemoteAnswer> {
    const body = encodeFetch(request, { ...this.#options, fetchBytesMax: 1 });
    const answer = await this.#call(to, "votes", { api: Fetch, version: 18, body });
    const { response, records } = decodeFetchAnswer(answer);
    return { response, bytes: records };
  }

  /** Any request to another controller. Throws NoAnswer. */
  relay<A extends AnyApi>(to: NodeId, call: Call<A>, use: Relay = "relay"): Promise<Response<A>> {
    return this.#call(to, use, call);
  }

  /** Which kraft versions the node there says that it speaks. Throws NoAnswer. */
  async versionsOf({ id, ...address }: Address & { id: NodeId }): Promise<Voter["kraftVersions"]> {
    try {
      const { peer, versions } = await dialAny(address, this.#dialing(id));
      peer.close();
      const [min, max] = versions.supportedFeatures.get(KRAFT_VERSION) ?? [0, 0];
      return { min, max };
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      const message = `No response from ${addressText(address)}: ${error.message}`;
      throw new NoAnswer(message, { isGone: false, cause: error });
    }
  }

  /** Where a node that asked says that it listens. */
  learn(endpoints: readonly NodeEndpoint[]): void {
    for (const { nodeId: id, host, port } of endpoints) this.#told.set(nodeId(id), { host, port });
  }

  /** Where a controller listens, as far as known. */
  addressOf(id: NodeId): Address | undefined {
    const { addressOf, configuredAddressOf } = this.#options;
    const reported = this.#told.get(id);
    if (!this.#atAlternative.has(id)) return addressOf(id) ?? reported;
    return configuredAddressOf?.(id) ?? reported ?? addressOf(id);
  }

  /** Concurrent requests that fail at one address switch only once. */
  #switchAddress(id: NodeId, failed: Address): void {
    const current = this.addressOf(id);
    if (current === undefined || !isSameAddress(current, failed)) return;
    if (!this.#atAlternative.delete(id)) this.#atAlternative.add(id);
  }

  /**
   * A node that replays the log passes addresses that the voters no longer have, and cannot fetch
   * the newer ones from there. A bootstrap server's response to an old epoch has the leader's.
   */
  #rediscover(to: NodeId, request: RaftFetchRequest): void {
    const { bootstrap, addressOf, nodeId: own } = this.#options;
    const logged = addressOf(to);
    if (logged === undefined || bootstrap.length === 0 || addressOf(own) !== undefined) return;
    if (bootstrap.some((server) => isSameAddress(server, logged))) return;
    const replica = { id: NO_NODE, directoryId: ZERO_UUID };
    // `#call` records a failure, and the next failed Fetch retries.
    this.probe(NO_NODE, { ...request, epoch: epoch(0), replica, maxWaitMs: 0 }).catch(() => null);
  }

  /** As it is told to others: also of this node itself. */
  endpointOf(id: NodeId): { readonly host: string; readonly port: number } | undefined {
    const [own] = this.#options.endpoints;
    const address = id === this.#options.nodeId ? own : this.addressOf(id);
    return address === undefined ? undefined : { host: address.host, port: address.port };
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new Fault("in use", "The node is stopping"));
    for (const peer of await Promise.allSettled(this.#peers.values())) {
      if (peer.status === "fulfilled") peer.value.destroy();
    }
  }

  async #call<A extends AnyApi>(to: NodeId, use: Use, call: Call<A>): Promise<Response<A>> {
    const { clock } = this.#options;
    const { api, version, body, timeoutMs = this.#options.timeoutMs } = call;
    const beganMs = clock.monotonic();
    const address = to === NO_NODE ? this.#somebody() : this.addressOf(to);
    if (address === undefined) throw this.#noAddress(to);
    try {
      // Connecting may take longer than the caller can wait.
      const connecting = this.#peer(to, address, use);
      const peer = await withTimeout(connecting, { clock: this.#options.clock, timeoutMs });
      if (peer === undefined) {
        throw new NoAnswer(`no connection within ${timeoutMs} ms`, { isGone: false });
      }
      if (call.fallback !== undefined && !peer.supports(api, version)) return call.fallback;
      const leftMs = Math.max(1, beganMs + timeoutMs - clock.monotonic());
      const answer = await peer.ask(api, { version, body }, { timeoutMs: leftMs });
      // The next connection resolves the address again.
      if (isFromOtherCluster(answer)) peer.destroy();
      this.#learnFrom(answer);
      this.#failures.delete(to);
      this.#refusals.letIn(address);
      return answer;
    } catch (error) {
      if (error instanceof Refusal) this.#switchAddress(to, address);
      if (!(error instanceof Fault)) throw error;
      if (needsBackoff(error)) this.#refusals.refused(address, error);
      this.#failures.set(to, error.message);
      this.#switchAddress(to, address);
      const isLate = clock.monotonic() - beganMs >= timeoutMs;
      const isGone = error instanceof NoAnswer ? error.isGone : !isLate && !isRejection(error);
      throw new NoAnswer(`No response from node ${to}: ${error.message}`, { isGone, cause: error });
    }
  }

  #learnFrom(answer: unknown): void {
    const { nodeEndpoints } = answer as { nodeEndpoints?: readonly NodeEndpoint[] };
    if (nodeEndpoints !== undefined) this.learn(nodeEndpoints);
  }

  #noAddress(to: NodeId): NoAnswer {
    const why = "its address is unknown";
    this.#failures.set(to, why);
    return new NoAnswer(`No response from node ${to}: ${why}`, { isGone: false });
  }

  async #peer(to: NodeId, address: Address, use: Use): Promise<NodePeer> {
    const key = `${use} ${to} ${address.host} ${address.port}`;
    const known = this.#peers.get(key);
    if (known !== undefined && (await known).isOpen) return await known;
    const { signal } = this.#stopping;
    const dial = use === "log" || use === "votes" ? dialVoter : dialForRelay;
    const connecting = this.#refusals
      .pass(address, signal)
      .then(() => dial(address, this.#dialing(to)));
    this.#peers.set(key, connecting);
    try {
      return await connecting;
    } catch (error) {
      if (this.#peers.get(key) === connecting) this.#peers.delete(key);
      throw error;
    }
  }

  #dialing(to: NodeId): ControllerDialOptions {
    const { clusterId, nodeId: own } = this.#options;
    return {
      ...this.#options,
      expected: { role: "controller", clusterId, nodeId: to === NO_NODE ? undefined : to },
      clientId: `raft-${own}`,
      signal: this.#stopping.signal,
    };
  }

  #somebody(): Address | undefined {
    const { bootstrap, endpoints, random } = this.#options;
    // Who asks itself learns nothing.
    const isOwn = (one: Address): boolean => endpoints.some((own) => isSameAddress(own, one));
    const all = bootstrap.filter((one) => !isOwn(one));
    const willing = all.filter((one) => this.#refusals.pauseMs(one) === 0);
    const others = willing.length > 0 ? willing : all;
    return others[random.below(Math.max(others.length, 1))];
  }
}

/** After these errors the node may still be running, and be a healthy leader for the others. */
function isRejection(error: unknown): boolean {
  return error instanceof UnsupportedByNode || needsBackoff(error);
}

function needsBackoff(error: unknown): boolean {
  if (error instanceof WrongNode || error instanceof CredentialsUnavailable) return true;
  return isRefusedByPeer(error);
}

function isSameAddress(one: Address, other: Address): boolean {
  return one.host === other.host && one.port === other.port;
}

function bare(response: RaftResponse): RemoteAnswer {
  return { response, bytes: undefined };
}
