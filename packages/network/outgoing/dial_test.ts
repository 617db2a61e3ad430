// The way to a node: its versions, the login, and the login again while requests wait.

import { seededRandom } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { SaslAuthenticate } from "@odradek/protocol/messages/sasl_authenticate";
import { SaslHandshake } from "@odradek/protocol/messages/sasl_handshake";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { apiVersionsEndpoint, type Identity } from "../api_versions.ts";
import { allowAll } from "../context.ts";
import { Dispatch } from "../dispatch.ts";
import { type Endpoint, endpoint } from "../endpoint.ts";
import { Listener } from "../listener.ts";
import type { Logger } from "../logging.ts";
import type { SaslLogin } from "../security/sasl/client/exchange.ts";
import { Echo, Echoes } from "../testing/echo.ts";
import { SimulatedNetwork } from "../testing/simulated_network.ts";
import { dial, dialAny } from "./dial.ts";
import { WrongNode } from "./identity/expected_node.ts";
import { PeerRefused } from "./peer_refused.ts";

const test = suite("dial");

const ADDRESS = { host: "there", port: 9092 };
const SELF: Identity = { clusterId: "own", nodeId: 1 };
const LIFETIME_MS = 10_000;

/** A node that asks for a password in two steps, and says in which order it was asked for what. */
class Bench {
  readonly clock = new SimulatedClock();
  readonly random = seededRandom(1);
  readonly asked: string[] = [];
  password = "right";
  readonly #network = new SimulatedNetwork({ clock: this.clock, random: this.random });

  async listen(): Promise<this> {
    const logger = {} as Logger;
    const endpoints: Endpoint[] = [
      ...new Echoes().endpoints,
      endpoint(SaslHandshake, {
        handle: ({ mechanism }) => {
          this.asked.push(mechanism);
          const isKnown = mechanism === "PASSWORD";
          return { errorCode: isKnown ? 0 : 33, mechanisms: ["PASSWORD"] };
        },
        refuse: (_, { code: errorCode }) => ({ errorCode, mechanisms: [] }),
      }),
      endpoint(SaslAuthenticate, {
        handle: ({ authBytes }) => this.#authenticate(new TextDecoder().decode(authBytes)),
        refuse: (_, { code: errorCode, message: errorMessage }) => ({
          errorCode,
          errorMessage,
          authBytes: new Uint8Array(0),
        }),
      }),
    ];
    const features = { supported: new Map(), finalized: new Map(), epoch: -1 };
    const versions = (self?: Identity): Endpoint =>
      apiVersionsEndpoint(
        () => endpoints,
        () => features,
        self,
      );
    // Like Kafka, it checks the ids in ApiVersions only after authentication.
    const handle: Endpoint["handle"] = (request, context) =>
      versions(this.asked.includes(this.password) ? SELF : undefined).handle(request, context);
    endpoints.push({ ...versions(), handle });
    const dispatch = new Dispatch({
      endpoints,
      hooks: allowAll,
      logger,
      fatal: assert.unreachable,
    });
    const limits = { requestBytesMax: 10_000 };
    const rest = { dispatch, limits, idleMsMax: 600_000, clock: this.clock, logger };
    // Its endpoints play the login, not the listener.
    const listener = new Listener({ name: "SAFE", securityProtocol: "PLAINTEXT", ...rest });
    await listener.listen(this.#network.transport("there"), ADDRESS);
    return this;
  }

  #authenticate(text: string) {
    this.asked.push(text);
    if (text === "hello") {
      return { errorCode: 0, errorMessage: "", authBytes: new TextEncoder().encode("password?") };
    }
    if (text !== this.password) throw new Refusal("SASL_AUTHENTICATION_FAILED", "Wrong password");
    const sessionLifetimeMs = BigInt(LIFETIME_MS);
    return { errorCode: 0, errorMessage: "", authBytes: new Uint8Array(0), sessionLifetimeMs };
  }

  options(sasl: Partial<SaslLogin> = {}) {
    const { clock, random } = this;
    const transport = this.#network.transport("here");
    const login = { mechanism: "PASSWORD", begin: passwordExchange, random, ...sasl };
    return { transport, clock, clientId: "test", timeoutMs: 1000, sasl: login };
  }
}

function passwordExchange() {
  const answers: Readonly<Record<string, string>> = { "": "hello", "password?": "right" };
  let isOver = false;
  return {
    step(challenge: Uint8Array): Uint8Array | undefined {
      if (isOver) return undefined;
      const text = new TextDecoder().decode(challenge);
      isOver = text !== "";
      return new TextEncoder().encode(answers[text]);
    },
  };
}

const echo = (text: string) => ({ version: 2, body: { text, hold: 0 } });
const TERMS = { timeoutMs: 5000 };

test("dialAny learns the versions of a node, and logs in", async () => {
  const bench = await new Bench().listen();
  const { peer, versions } = await bench.clock.runFor(dialAny(ADDRESS, bench.options()));
  assert.equal(versions.versions.get(SaslHandshake.key), [0, 1]);
  assert.is((await bench.clock.runFor(peer.ask(Echo, echo("a"), TERMS))).text, "a");
  assert.equal(bench.asked, ["PASSWORD", "hello", "right"]);
});

test("dial says why a node refuses a login, and leaves no connection", async () => {
  const bench = await new Bench().listen();
  const refusal = async (sasl: Partial<SaslLogin>): Promise<string> => {
    const dialing = dial(ADDRESS, bench.options(sasl)).catch((error: unknown) => error);
    const error = await bench.clock.runFor(dialing);
    assert.ok(error instanceof PeerRefused, `${error}`);
    return `${error.error}: ${error.message}`;
  };
  assert.match(await refusal({ mechanism: "OTHER" }), /^UNSUPPORTED_SASL.*it offers PASSWORD$/);
  bench.password = "another";
  assert.is(await refusal({}), "SASL_AUTHENTICATION_FAILED: Wrong password");
});

test("dial repeats a login in time, while other requests wait in their order", async () => {
  const bench = await new Bench().listen();
  const { clock, asked } = bench;
  const peer = await clock.runFor(dial(ADDRESS, bench.options()));
  const beganMs = clock.monotonic();
  const ask = (text: string) => peer.ask(Echo, echo(text), TERMS).then((answer) => answer.text);
  await clock.runUntil(beganMs + 0.84 * LIFETIME_MS);
  await clock.runFor(ask("early"));
  assert.is(asked.length, 3);
  await clock.runUntil(beganMs + 0.96 * LIFETIME_MS);
  const answered: string[] = [];
  const all = ["a", "b", "c"].map((text) => ask(text).then((told) => answered.push(told)));
  assert.is(peer.askedCount, 4, "three wait, and one is part of the login");
  await clock.runFor(Promise.all(all));
  assert.equal(answered, ["a", "b", "c"]);
  assert.equal(asked.slice(3), ["PASSWORD", "hello", "right"]);
  await clock.runFor(ask("d"));
  assert.is(asked.length, 6);
});

test("dial ends a connection whose login is refused the second time", async () => {
  const bench = await new Bench().listen();
  const { clock } = bench;
  const peer = await clock.runFor(dial(ADDRESS, bench.options()));
  await clock.runUntil(clock.monotonic() + LIFETIME_MS);
  bench.password = "changed";
  const asking = peer.ask(Echo, echo("a"), TERMS).catch((error: unknown) => error);
  assert.ok((await clock.runFor(asking)) instanceof PeerRefused);
  assert.not(peer.isOpen);
});

test("dial verifies a node that ignores the ids before authentication", async () => {
  for (const ids of [SELF, { ...SELF, clusterId: "other" }, { ...SELF, nodeId: 2 }]) {
    const bench = await new Bench().listen();
    const dialing = dial(ADDRESS, { ...bench.options(), expected: { role: "broker", ...ids } });
    const result = await bench.clock.runFor(dialing.catch((error: unknown) => error));
    assert.ok(ids === SELF ? !(result instanceof Error) : result instanceof WrongNode);
  }
});

test.run();
