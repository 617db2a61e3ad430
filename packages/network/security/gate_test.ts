// What a connection is served before, during and after its login: over sockets in memory, in
// simulated time.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { errorName } from "@odradek/protocol/errors";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { SaslAuthenticate } from "@odradek/protocol/messages/sasl_authenticate";
import { SaslHandshake } from "@odradek/protocol/messages/sasl_handshake";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import pino from "pino";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { apiVersionsEndpoint } from "../api_versions.ts";
import { allowAll } from "../context.ts";
import { Dispatch } from "../dispatch.ts";
import { endpoint } from "../endpoint.ts";
import { Listener } from "../listener.ts";
import { Peer } from "../peer.ts";
import { type MemorySocket, socketPair } from "../testing/memory_sockets.ts";
import { SASL_ENDPOINTS } from "./sasl/endpoints.ts";
import type { ExchangeStep } from "./sasl/mechanism.ts";
import { plainExchange } from "./sasl/server/plain.ts";

const test = suite("gate");
const logger = pino({ level: "silent" });

/** Who has asked for metadata, in order. */
let served: string[] = [];

const metadata = endpoint(Metadata, {
  handle: (_, { connection: { principal } }) => {
    served.push(principal.name);
    return { brokers: [], topics: [], controllerId: 1, clusterId: "c" };
  },
  refuse: (_, { code: errorCode }) => ({ brokers: [], topics: [], errorCode }),
});

interface Client {
  readonly clock: SimulatedClock;
  readonly socket: MemorySocket;
  ask<A extends AnyApi>(api: A, version: number, body: RequestDraft<A>): Promise<Response<A>>;
  /** Sends SaslHandshake and the token of PLAIN. Resolves with the error's name. */
  login(user: string, password: string): Promise<string>;
}

function connect(sessionMsMax = 0): Client {
  served = [];
  const clock = new SimulatedClock();
  const features = { supported: new Map(), finalized: new Map(), epoch: 0 };
  const versions = apiVersionsEndpoint(
    () => [],
    () => features,
  );
  const passwords = new Map([
    ["alice", "al"],
    ["bob", "bo"],
  ]);
  const plain = { begin: () => plainExchange(passwords), sessionMsMax };
  const step = (): ExchangeStep => ({ kind: "malformed", text: "it makes no sense" });
  const senseless = { begin: () => ({ step }), sessionMsMax };
  const mechanisms = new Map([
    ["PLAIN", plain],
    ["SCRAM-SHA-256", senseless],
  ]);
  const listener = new Listener({
    name: "SASL",
    securityProtocol: "SASL_PLAINTEXT",
    login: { mechanisms, failureDelayMs: 100, clock },
    dispatch: new Dispatch({
      endpoints: [metadata, versions, ...SASL_ENDPOINTS],
      hooks: allowAll,
      logger,
      fatal: (bug) => {
        throw bug;
      },
    }),
    limits: { requestBytesMax: 1_000_000 },
    idleMsMax: 600_000,
    clock,
    logger,
  });
  const [near, far] = socketPair();
  listener.accept(far);
  let peer: Peer | undefined;
  const ask: Client["ask"] = async (api, version, body) => {
    peer ??= new Peer(near, { clock, clientId: null });
    const answer = peer.ask(api, { version, body }, { timeoutMs: 60_000 });
    answer.catch(() => undefined);
    await clock.runUntil(clock.monotonic() + 100);
    return await answer;
  };
  const login: Client["login"] = async (user, password) => {
    await ask(SaslHandshake, 1, { mechanism: "PLAIN" });
    const authBytes = Buffer.from(`\0${user}\0${password}`);
    return errorName((await ask(SaslAuthenticate, 2, { authBytes })).errorCode);
  };
  return { clock, socket: near, ask, login };
}

const topics = { topics: [] };
const software = { clientSoftwareName: "a", clientSoftwareVersion: "1" };

async function closes(answer: Promise<unknown>): Promise<void> {
  try {
    await answer;
  } catch (error) {
    assert.match((error as Error).message, /has ended/);
    return;
  }
  assert.unreachable("it was answered");
}

test("Before a login nothing else is served: the connection closes without an answer", async () => {
  await closes(connect().ask(Metadata, 9, topics));
  await closes(connect().ask(SaslAuthenticate, 2, { authBytes: Buffer.from("\0alice\0al") }));
  const twice = connect();
  assert.is((await twice.ask(ApiVersions, 3, software)).errorCode, 0);
  await closes(twice.ask(ApiVersions, 3, software));
  assert.equal(served, []);
});

test("ApiVersions may be repeated if it was refused", async () => {
  const client = connect();
  const bad = { ...software, clientSoftwareName: "a b" };
  assert.is(errorName((await client.ask(ApiVersions, 3, bad)).errorCode), "INVALID_REQUEST");
  assert.is((await client.ask(ApiVersions, 3, software)).errorCode, 0);
  assert.is(await client.login("alice", "al"), "NONE");
  await client.ask(Metadata, 9, topics);
  assert.equal(served, ["alice"]);
});

test("Between handshake and login other requests are refused in their own form", async () => {
  const client = connect();
  const { mechanisms } = await client.ask(SaslHandshake, 1, { mechanism: "PLAIN" });
  assert.equal(mechanisms, ["PLAIN", "SCRAM-SHA-256"]);
  const { errorCode } = await client.ask(Metadata, 13, topics);
  assert.is(errorName(errorCode), "ILLEGAL_SASL_STATE");
  await closes(client.ask(SaslAuthenticate, 2, { authBytes: Buffer.from("\0alice\0al") }));
  assert.equal(served, []);
});

test("An unknown mechanism is refused with the list", async () => {
  for (const mechanism of ["plain", "GSSAPI", ""]) {
    const client = connect();
    const { errorCode, mechanisms } = await client.ask(SaslHandshake, 1, { mechanism });
    assert.is(errorName(errorCode), "UNSUPPORTED_SASL_MECHANISM");
    assert.equal(mechanisms, ["PLAIN", "SCRAM-SHA-256"]);
    await closes(client.ask(SaslHandshake, 1, { mechanism: "PLAIN" }));
  }
});

test("A failed login is told late, and ends the connection", async () => {
  const client = connect();
  await client.ask(SaslHandshake, 1, { mechanism: "PLAIN" });
  const before = client.clock.monotonic();
  let toldMs = 0;
  const asked = client.ask(SaslAuthenticate, 2, { authBytes: Buffer.from("\0alice\0no") });
  void asked.then(() => (toldMs = client.clock.monotonic() - before));
  const { errorCode, errorMessage } = await asked;
  assert.is(errorName(errorCode), "SASL_AUTHENTICATION_FAILED");
  assert.is(errorMessage, "Authentication failed: Invalid username or password");
  assert.ok(toldMs >= 100, `${toldMs} ms`);
  await closes(client.ask(SaslAuthenticate, 2, { authBytes: Buffer.from("\0alice\0al") }));
});

test("After version 0 of SaslHandshake tokens have no header", async () => {
  const talk = async (token: string, mechanism = "PLAIN"): Promise<string> => {
    const client = connect();
    let received = "";
    let hasEnded = false;
    client.socket.receive({
      received: (bytes) => (received += Buffer.from(bytes).toString("hex")),
      drained: () => undefined,
      ended: () => (hasEnded = true),
    });
    const body = Buffer.from([0, 17, 0, 0, 0, 0, 0, 7, 0xff, 0xff, 0, mechanism.length]);
    const handshake = Buffer.concat([Buffer.of(0, 0, 0, body.length + mechanism.length), body]);
    client.socket.write([handshake, Buffer.from(mechanism)]);
    await client.clock.runUntil(10);
    received = "";
    const length = Buffer.alloc(4);
    length.writeInt32BE(token.length);
    client.socket.write([length, Buffer.from(token)]);
    await client.clock.runUntil(500);
    return hasEnded ? `${received} closed` : received;
  };
  assert.is(await talk("\0alice\0al"), "00000000");
  assert.is(await talk("\0alice\0no"), " closed");
  assert.is(await talk("\0alice\0al", "SCRAM-SHA-256"), " closed");
});

test("Requests that were sent together are judged one by one", async () => {
  const client = connect();
  const all = await Promise.all([
    client.ask(SaslHandshake, 1, { mechanism: "PLAIN" }),
    client.ask(SaslAuthenticate, 2, { authBytes: Buffer.from("\0alice\0al") }),
    client.ask(Metadata, 9, topics),
  ]);
  assert.is(all.length, 3);
  assert.equal(served, ["alice"]);
});

test("A session that has expired serves nothing but another login", async () => {
  const client = connect(5000);
  assert.is(await client.login("alice", "al"), "NONE");
  await client.ask(Metadata, 9, topics);
  await client.clock.runUntil(6000);
  assert.is(await client.login("alice", "al"), "NONE");
  await client.ask(Metadata, 9, topics);
  await client.clock.runUntil(12_000);
  await closes(client.ask(Metadata, 9, topics));
  assert.equal(served, ["alice", "alice"]);
});

test("Another login is for the same user, and not before a second has passed", async () => {
  const client = connect(60_000);
  await client.login("alice", "al");
  assert.is(await client.login("alice", "al"), "NONE");
  const { errorCode } = await client.ask(SaslHandshake, 1, { mechanism: "PLAIN" });
  assert.is(errorName(errorCode), "ILLEGAL_SASL_STATE");
  await client.clock.runUntil(5000);
  assert.is(await client.login("bob", "bo"), "SASL_AUTHENTICATION_FAILED");
  await closes(client.ask(Metadata, 9, topics));
});

test("Without a limit a login is not repeated", async () => {
  const client = connect();
  await client.login("alice", "al");
  const { errorCode } = await client.ask(SaslHandshake, 1, { mechanism: "PLAIN" });
  assert.is(errorName(errorCode), "ILLEGAL_SASL_STATE");
  await client.ask(Metadata, 9, topics);
  assert.equal(served, ["alice"]);
});

test("A large request before authentication closes the connection without a response", async () => {
  for (const count of [1000, 250_001]) {
    const client = connect();
    await client.ask(SaslHandshake, 1, { mechanism: "PLAIN" });
    await closes(client.ask(Metadata, 9, { topics: new Array(count).fill({ name: "" }) }));
    assert.equal(served, []);
  }
});

test.run();
