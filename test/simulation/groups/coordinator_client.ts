// One connection to the group coordinator. It finds the coordinator, but never retries a request.

import { type Address, Fault, type Random } from "@odradek/base";
import { dial } from "@odradek/network/outgoing/dial";
import type { Peer } from "@odradek/network/peer";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { oneOf } from "../workload/chances.ts";
import type { Model } from "./model.ts";

/** The part of a simulation's model that the client needs. */
interface ClientModel extends Pick<Model, "world" | "nodes" | "now"> {
  readonly coverage: { count(event: "deposed responses"): void };
}

export interface Call<A extends AnyApi> {
  readonly version: number;
  readonly body: RequestDraft<A>;
  /** The error code that applies to the whole response. */
  readonly errorOf: (response: Response<A>) => number;
  readonly timeoutMs?: number;
}

export interface Reply<A extends AnyApi> {
  readonly response: Response<A>;
  readonly error: ErrorName;
  readonly sentMs: number;
  /**
   * False if another node has been elected. As in Kafka, a deposed coordinator that has not learned
   * of it still responds to heartbeats that need no write.
   */
  readonly isAuthoritative: boolean;
}

interface Connection {
  readonly peer: Peer;
  readonly nodeId: number;
}

const TIMEOUT_MS = 3000;
const ERROR_NAMES = new Map<number, ErrorName>(
  Object.entries(errors).map(([name, { code }]) => [code, name as ErrorName]),
);
/** After these errors, a request may or may not have taken effect. */
const UNAVAILABLE: ReadonlySet<ErrorName> = new Set<ErrorName>([
  "NOT_COORDINATOR",
  "COORDINATOR_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
]);

export class CoordinatorClient {
  readonly #model: ClientModel;
  readonly #name: string;
  readonly #groupId: string;
  readonly #random: Random;
  #connection: Connection | undefined;
  #connecting: Promise<void> | undefined;
  #isClosed = false;

  constructor(model: ClientModel, name: string, groupId: string) {
    this.#model = model;
    this.#name = name;
    this.#groupId = groupId;
    this.#random = model.world.chance();
  }

  /** Returns whether there is a connection afterwards. */
  async connect(): Promise<boolean> {
    if (this.#connection?.peer.isOpen === true) return true;
    this.#connecting ??= this.#open().finally(() => (this.#connecting = undefined));
    await this.#connecting;
    if (this.#isClosed) this.#disconnect();
    return this.#connection !== undefined;
  }

  /** Sends on the current connection. Undefined: the outcome is unknown. */
  async send<A extends AnyApi>(api: A, call: Call<A>): Promise<Reply<A> | undefined> {
    const connection = this.#connection;
    if (connection === undefined) return undefined;
    const { timeoutMs = TIMEOUT_MS } = call;
    const sentMs = this.#model.now;
    const response = await connection.peer.ask(api, call, { timeoutMs }).catch(ignoreNetworkFault);
    const error = response && ERROR_NAMES.get(call.errorOf(response));
    if (response === undefined || error === undefined || UNAVAILABLE.has(error)) {
      connection.peer.destroy();
      return undefined;
    }
    const isAuthoritative = connection.nodeId === this.#model.nodes.coordinator;
    if (!isAuthoritative) this.#model.coverage.count("deposed responses");
    return { response, error, sentMs, isAuthoritative };
  }

  close(): void {
    this.#isClosed = true;
    this.#disconnect();
  }

  #disconnect(): void {
    this.#connection?.peer.destroy();
    this.#connection = undefined;
  }

  async #open(): Promise<void> {
    this.#disconnect();
    this.#connection = await this.#find().catch(ignoreNetworkFault);
  }

  async #find(): Promise<Connection | undefined> {
    const address = oneOf(this.#random, this.#model.nodes.addresses);
    const peer = await this.#dial(address);
    const request = { version: 3, body: { key: this.#groupId } };
    const found = await peer
      .ask(FindCoordinator, request, { timeoutMs: TIMEOUT_MS })
      .catch(ignoreNetworkFault);
    if (found?.errorCode === 0 && found.host === address.host)
      return { peer, nodeId: found.nodeId };
    peer.destroy();
    if (found?.errorCode !== 0) return undefined;
    return { peer: await this.#dial({ host: found.host, port: found.port }), nodeId: found.nodeId };
  }

  #dial(address: Address): Promise<Peer> {
    const { network, clock } = this.#model.world;
    const transport = network.transport(this.#name);
    return dial(address, { transport, clock, clientId: this.#name, connectTimeoutMs: TIMEOUT_MS });
  }
}

function ignoreNetworkFault(error: unknown): undefined {
  if (error instanceof Fault && error.kind === "network") return undefined;
  throw error;
}
