// Connects the simulation's clients to its nodes.

import { type Clock, Fault, reason, type Transport } from "@odradek/base";
import { BrokerRefused, Cluster } from "@odradek/client";
import { dial } from "@odradek/network/outgoing/dial";
import type { Peer } from "@odradek/network/peer";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import type { Model } from "./model.ts";
import { TIMEOUT_MS } from "./plan.ts";

export interface ClientPorts {
  readonly clock: Clock;
  readonly transport: Pick<Transport, "connect">;
}

export interface Call<A extends AnyApi> {
  readonly api: A;
  readonly version: number;
  readonly body: RequestDraft<A>;
}

const NAME = "operator";

export function clusterOf({ world, nodes }: Model, name: string, ports?: ClientPorts): Cluster {
  return new Cluster({
    bootstrap: nodes.addresses,
    ...(ports ?? { clock: world.clock, transport: world.network.transport(name) }),
    random: world.chance(),
    clientId: name,
    callTimeoutMs: TIMEOUT_MS,
    requestTimeoutMs: TIMEOUT_MS,
    connectTimeoutMs: TIMEOUT_MS,
    connectTimeoutMsMax: TIMEOUT_MS,
    onWarning: ({ message }) => world.transcript.note(name, "warning", message),
  });
}

/** Undefined if the node does not exist or cannot be reached. */
export async function connect(model: Model, name: string, node: number): Promise<Peer | undefined> {
  const address = model.nodes.addresses[node - 1];
  if (address === undefined) return undefined;
  const { network, clock } = model.world;
  const options = { transport: network.transport(name), clock, clientId: name };
  return await dial(address, { ...options, connectTimeoutMs: TIMEOUT_MS }).catch(ignoreNetwork);
}

/** Undefined if the connection ends or the request times out. */
export function send<A extends AnyApi>(
  peer: Peer,
  call: Call<A>,
  timeoutMs = TIMEOUT_MS,
): Promise<Response<A> | undefined> {
  return peer.ask(call.api, call, { timeoutMs }).catch(ignoreNetwork);
}

/** Sends one request on a connection of its own. */
export async function sendOnce<A extends AnyApi>(
  model: Model,
  node: number,
  call: Call<A>,
): Promise<Response<A> | undefined> {
  const peer = await connect(model, NAME, node);
  const response = peer && (await send(peer, call));
  peer?.destroy();
  return response;
}

/** Runs a call of the admin client. Undefined if the cluster is unavailable or rejects it. */
export async function attempt<T>(model: Model, call: () => Promise<T>): Promise<T | undefined> {
  try {
    return await call();
  } catch (error) {
    if (!(error instanceof Fault || error instanceof BrokerRefused)) throw error;
    model.world.transcript.note(NAME, "failed", reason(error));
    return undefined;
  }
}

function ignoreNetwork(error: unknown): undefined {
  if (error instanceof Fault && error.kind === "network") return undefined;
  throw error;
}
