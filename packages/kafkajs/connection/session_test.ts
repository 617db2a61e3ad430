// How clients connect: to which brokers, with which login, and what they reject with.

import { seededRandom } from "@odradek/base";
import { FakeCluster } from "@odradek/client/testing/fake_cluster";
import {
  saltedPassword,
  type ScramMechanism,
  scramKeys,
} from "@odradek/network/security/sasl/scram";
import type { ServerExchange } from "@odradek/network/security/sasl/mechanism";
import { plainExchange } from "@odradek/network/security/sasl/server/plain";
import { ScramExchange } from "@odradek/network/security/sasl/server/scram_exchange";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  KafkaJSConnectionError,
  KafkaJSError,
  KafkaJSNonRetriableError,
  KafkaJSNumberOfRetriesExceeded,
  KafkaJSRequestTimeoutError,
  KafkaJSSASLAuthenticationError,
} from "../errors/errors.ts";
import { fakeSession } from "../testing/fake_session.ts";
import type { KafkaConfig } from "../types/kafka.ts";
import type { AuthenticationProviderArgs, SASLOptions } from "../types/sasl.ts";

const test = suite("kafkajs/session");

const RETRY = {
  initialRetryTime: 300,
  multiplier: 2,
  factor: 0.2,
  retries: 5,
  maxRetryTime: 30_000,
};
const SALTING = { salt: new Uint8Array([1, 2, 3]), iterations: 4096 };

/** Greets a client that answers with the right word. */
function greeting(): ServerExchange {
  const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);
  let isAsked = false;
  return {
    step(token) {
      if (isAsked && text(token) !== "friend") return { kind: "failed", text: "no friend" };
      if (isAsked) return { kind: "done", token: new TextEncoder().encode("welcome"), user: "f" };
      isAsked = true;
      return { kind: "challenge", token: new TextEncoder().encode(`who, ${text(token)}?`) };
    },
  };
}

function withLogins(): FakeCluster {
  const find = (mechanism: ScramMechanism) => {
    const salted = saltedPassword(mechanism, "secret", SALTING);
    return { credential: { ...SALTING, ...scramKeys(mechanism, salted) } };
  };
  const scram = new ScramExchange("SCRAM-SHA-256", { find, inventing: "x" }, seededRandom(1));
  const passwords = new Map([["alice", "secret"]]);
  const logins = new Map<string, { begin: () => ServerExchange; sessionMsMax: number }>([
    ["PLAIN", { begin: () => plainExchange(passwords), sessionMsMax: 0 }],
    ["SCRAM-SHA-256", { begin: () => scram, sessionMsMax: 0 }],
    ["GREETING", { begin: greeting, sessionMsMax: 0 }],
  ]);
  return new FakeCluster({ logins: logins as never });
}

async function failure(fake: FakeCluster, config: Partial<KafkaConfig>): Promise<KafkaJSError> {
  const session = fakeSession(fake, { config: { retry: RETRY, ...config } });
  const thrown = await fake.clock.runFor(session.connect().catch((error: unknown) => error));
  assert.instance(thrown, KafkaJSError);
  assert.not.ok(session.isConnected);
  return thrown as KafkaJSError;
}

const ALICE = { username: "alice", password: "secret" };

for (const mechanism of ["plain", "scram-sha-256"] as const) {
  test(`connect logs in by ${mechanism}, and names it where that is refused`, async () => {
    const fake = withLogins();
    const session = fakeSession(fake, { config: { sasl: { mechanism, ...ALICE } as SASLOptions } });
    await fake.clock.runFor(session.connect());
    assert.ok(session.isConnected);
    const sasl = { mechanism, ...ALICE, password: "wrong" } as SASLOptions;
    const refused = await failure(withLogins(), { sasl });
    assert.instance(refused, KafkaJSSASLAuthenticationError);
    const name = mechanism === "plain" ? "PLAIN" : "SCRAM SHA256";
    assert.match(refused.message, new RegExp(`^SASL ${name} authentication failed: `));
  });
}

test("connect has a function of the program log in", async () => {
  const told: unknown[] = [];
  const provider =
    (word: string) =>
    ({ host, port, saslAuthenticate }: AuthenticationProviderArgs) => ({
      async authenticate() {
        const say = async (text: string) => {
          const bytes = Buffer.from(`....${text}`);
          bytes.writeInt32BE(text.length);
          const response = { decode: (raw: Buffer) => raw.subarray(4), parse: String };
          return await saslAuthenticate({ request: { encode: () => bytes }, response });
        };
        told.push(`${host}:${port}`, await say("me"));
        told.push(
          await say(word).catch((error: Error) =>
            Promise.reject(new Error(`so: ${error.message}`)),
          ),
        );
      },
    });
  const fake = withLogins();
  const sasl = { mechanism: "greeting", authenticationProvider: provider("friend") };
  await fake.clock.runFor(fakeSession(fake, { config: { sasl } }).connect());
  assert.equal(told, ["broker:9002", "who, me?", "welcome"]);
  const refused = await failure(withLogins(), {
    sasl: { mechanism: "greeting", authenticationProvider: provider("foe") },
  });
  assert.instance(refused, KafkaJSSASLAuthenticationError);
  assert.is(refused.message, "so: no friend");
});

test("connect rejects if a login of the program ends before the broker's answer", async () => {
  const encode = () => Buffer.from([0, 0, 0, 2, 0x6d, 0x65]);
  const authenticationProvider = ({ saslAuthenticate }: AuthenticationProviderArgs) => ({
    async authenticate() {
      void saslAuthenticate({ request: { encode } });
      for (let i = 0; i < 10; i++) await Promise.resolve();
      throw new Error("too slow");
    },
  });
  const sasl = { mechanism: "greeting", authenticationProvider };
  assert.match((await failure(withLogins(), { sasl })).message, /too slow/);
});

test("connect waits for the answers to a login as long as authenticationTimeout says", async () => {
  const sasl = { mechanism: "plain", ...ALICE } as SASLOptions;
  const tookMs = async (config: Partial<KafkaConfig>): Promise<number> => {
    const silent: ServerExchange = { step: () => new Promise(() => undefined) };
    const logins = new Map([["PLAIN", { begin: () => silent, sessionMsMax: 0 }]]);
    const fake = new FakeCluster({ logins: logins as never });
    const thrown = await failure(fake, { sasl, retry: { retries: 0 }, ...config });
    assert.instance(thrown.cause, KafkaJSRequestTimeoutError);
    return Math.round(fake.clock.monotonic() / 1000) * 1000;
  };
  assert.is(await tookMs({}), 10_000);
  assert.is(await tookMs({ authenticationTimeout: 2000 }), 2000);
  assert.is(await tookMs({ authenticationTimeout: 40_000 }), 40_000);
  assert.is(await tookMs({ requestTimeout: 5000 }), 5000);
});

test("connect asks a function for the brokers, again where none of them answers", async () => {
  const fake = new FakeCluster();
  let count = 0;
  const brokers = async () => (++count < 3 ? ["gone:1"] : ["broker:9002"]);
  const session = fakeSession(fake, { config: { brokers, retry: RETRY } });
  await fake.clock.runFor(session.connect());
  assert.is(count, 3);
  const thrown = await failure(fake, { brokers: () => Promise.reject(new Error("no list")) });
  assert.instance(thrown, KafkaJSConnectionError);
  assert.match(thrown.message, /^Failed to connect: "config\.brokers" threw: no list$/);
});

test("connect says what is wrong with the brokers", async () => {
  const fake = new FakeCluster();
  const message = async (brokers: unknown) => {
    const thrown = await failure(fake, { brokers: brokers as string[] });
    assert.instance(thrown, KafkaJSNonRetriableError);
    return thrown.message;
  };
  assert.is(await message(null), "Failed to connect: brokers should not be null");
  assert.is(await message([]), "Failed to connect: brokers array is empty");
  const second = 'Failed to connect: broker at index 1 is invalid "number"';
  assert.is(await message(["a:1", 5]), second);
  const url = "kafka://a:1";
  assert.is(
    await message([url]),
    `Failed to connect: Invalid address "${url}": expected host:port`,
  );
});

test("connect says that a mechanism is unknown", async () => {
  const sasl = { mechanism: "gssapi" } as unknown as SASLOptions;
  const thrown = await failure(new FakeCluster(), { sasl });
  assert.instance(thrown, KafkaJSSASLAuthenticationError);
  assert.match(thrown.message, /^SASL GSSAPI mechanism is not supported\. Pass an authenticationP/);
});

test("connect gives up after the last retry, with what the system said", async () => {
  const fake = new FakeCluster();
  const beganMs = fake.clock.monotonic();
  const thrown = await failure(fake, { brokers: ["broker:1"] });
  assert.instance(thrown, KafkaJSNumberOfRetriesExceeded);
  assert.instance(thrown.cause, KafkaJSConnectionError);
  assert.is((thrown.cause as KafkaJSConnectionError).broker, "broker:1");
  const tookMs = fake.clock.monotonic() - beganMs;
  assert.ok(tookMs > 7000 && tookMs < 13_000, `${tookMs}`);
});

test("connect ends at once if the program disconnects meanwhile", async () => {
  const fake = new FakeCluster();
  const session = fakeSession(fake, { config: { brokers: ["broker:1"], retry: RETRY } });
  const connecting = session.connect().catch((error: unknown) => error);
  await fake.clock.runUntil(1000);
  await session.disconnect();
  assert.instance(await fake.clock.runFor(connecting, 3000), KafkaJSNonRetriableError);
  assert.not.ok(session.isConnected);
});

test("requests wait for those in flight, and late ones are told", async () => {
  const fake = new FakeCluster();
  const session = fakeSession(fake, { maxInFlightRequests: 1, config: { requestTimeout: 1000 } });
  const seen: unknown[] = [];
  const { events } = session;
  events.on("producer.network.request_queue_size", ({ payload }) => seen.push(payload));
  events.on("producer.network.request_timeout", ({ payload }) => seen.push(payload.apiName));
  await fake.clock.runFor(session.connect());
  const { cluster } = session;
  await fake.clock.runFor(Promise.all([cluster.topics(), cluster.topics(), cluster.topics()]));
  const place = { broker: "broker:9002", clientId: "kafkajs" };
  const sizes = [1, 2, 1, 0].map((queueSize) => ({ ...place, queueSize }));
  assert.equal(seen, sizes);
  fake.frozen.add(1);
  const late = await fake.clock.runFor(cluster.topics().catch((error: unknown) => error));
  assert.is(seen.at(-1), "Metadata");
  const { kafkajsErrorOf } = await import("../errors/kafkajs_error_of.ts");
  const told = kafkajsErrorOf(late) as KafkaJSRequestTimeoutError;
  assert.instance(told, KafkaJSRequestTimeoutError);
  assert.match(told.message, /^Request Metadata\(key: 3, version: \d+\) timed out$/);
  assert.is(told.broker, "broker:9002");
});

test("a session that is disconnected while it connects has no connection", async () => {
  const fake = new FakeCluster();
  const session = fakeSession(fake);
  const connecting = session.connect().catch((error: unknown) => error);
  await fake.clock.runFor(session.disconnect());
  assert.instance(await fake.clock.runFor(connecting), KafkaJSError);
  assert.is(session.isConnected, false);
  await fake.clock.runFor(session.connect());
  assert.ok(session.isConnected);
  await fake.clock.runFor(session.disconnect());
});

test.run();
