// A client of a simulated node: from an address of its own, and logged in if it has a user.

import { Peer } from "@odradek/network";
import { errorName, type ErrorName } from "@odradek/protocol/errors";
import { SaslAuthenticate } from "@odradek/protocol/messages/sasl_authenticate";
import { SaslHandshake } from "@odradek/protocol/messages/sasl_handshake";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import * as assert from "uvu/assert";
import type { House } from "../../simulation/node/house.ts";

export interface ClientOptions {
  readonly house: House;
  readonly port: number;
  /** The client's IP address. */
  readonly from?: string;
  /** The name of a user, which is also the password. Default: the client does not log in. */
  readonly user?: string;
  readonly clientId?: string;
}

/** Ends each request with an error of its own after so many simulated ms. */
const ANSWER_MS_MAX = 30_000;

export class Client {
  readonly #house: House;
  readonly #peer: Peer;

  private constructor(house: House, peer: Peer) {
    this.#house = house;
    this.#peer = peer;
  }

  /** Throws Fault "network" if no process listens there. */
  static async connect(options: ClientOptions): Promise<Client> {
    const { house, port, from = "10.0.0.9", user, clientId = "client" } = options;
    const { clock, network } = house.world;
    const connecting = network.transport(from).connect({ host: house.name, port });
    const socket = await house.within(ANSWER_MS_MAX, connecting);
    const client = new Client(house, new Peer(socket, { clock, clientId }));
    if (user !== undefined) await client.authenticate(user);
    return client;
  }

  /** Authenticates with PLAIN, or re-authenticates (KIP-368). */
  async authenticate(user: string): Promise<void> {
    await this.ask(SaslHandshake, 1, { mechanism: "PLAIN" });
    const authBytes = new TextEncoder().encode(`\0${user}\0${user}`);
    const { errorMessage } = await this.ask(SaslAuthenticate, 2, { authBytes });
    assert.is(errorMessage ?? "", "");
  }

  /** Sends a request without advancing the simulated time, so that it can stay parked. */
  send<A extends AnyApi>(api: A, version: number, body: RequestDraft<A>): Promise<Response<A>> {
    return this.#peer.ask(api, { version, body }, { timeoutMs: ANSWER_MS_MAX });
  }

  async ask<A extends AnyApi>(
    api: A,
    version: number,
    body: RequestDraft<A>,
  ): Promise<Response<A>> {
    return await this.#house.within(2 * ANSWER_MS_MAX, this.send(api, version, body));
  }

  close(): void {
    this.#peer.close();
  }
}

/** All errors of an answer, wherever they stand. */
export function errorsIn(answer: unknown): ErrorName[] {
  if (typeof answer !== "object" || answer === null || answer instanceof Uint8Array) return [];
  return Object.entries(answer).flatMap(([key, value]) => {
    if (!/errorcode/i.test(key)) return errorsIn(value);
    // A topic whose configuration stays hidden is created nevertheless.
    return value === 0 || key === "topicConfigErrorCode" ? [] : [errorName(value as number)];
  });
}
