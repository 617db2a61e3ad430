// A whole node whose clients have to log in: who gets in, and that nothing is done, created or told
// for anybody else.

import { Fault } from "@odradek/base";
import { Peer } from "@odradek/network";
import {
  clientProof,
  saltedPassword,
  saslNameOf,
  SCRAM_MECHANISMS,
  type ScramMechanism,
} from "@odradek/network/security/sasl/scram";
import { type ErrorName, errorName } from "@odradek/protocol/errors";
import { AlterUserScramCredentials } from "@odradek/protocol/messages/alter_user_scram_credentials";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { DescribeCluster } from "@odradek/protocol/messages/describe_cluster";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { SaslAuthenticate } from "@odradek/protocol/messages/sasl_authenticate";
import { SaslHandshake } from "@odradek/protocol/messages/sasl_handshake";
import { Vote } from "@odradek/protocol/messages/vote";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { House } from "../simulation/node/house.ts";
import { CLIENT_PORT, HOST } from "../simulation/node/properties.ts";

const test = suite<{ house: House }>("a node with logins");

const SASL_PORT = 9094;
const CONTROLLER_PORT = 9093;
const MODULES = "org.apache.kafka.common.security";
const PREFIX = "listener.name.out";
const PLAIN = `${MODULES}.plain.PlainLoginModule required user_alice="al" user_bob="bo";`;
/** The node's own credentials. */
const OWN = `username="node" password="no" user_node="no"`;
const LISTENERS = [
  `IN://${HOST}:${CLIENT_PORT}`,
  `OUT://${HOST}:${SASL_PORT}`,
  `CONTROLLER://${HOST}:${CONTROLLER_PORT}`,
].join();
const SETTINGS = {
  "listeners": LISTENERS,
  "listener.security.protocol.map": "IN:PLAINTEXT,OUT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
  "sasl.mechanism.controller.protocol": "PLAIN",
  "listener.name.controller.sasl.enabled.mechanisms": "PLAIN",
  "listener.name.controller.plain.sasl.jaas.config": `${PLAIN.slice(0, -1)} ${OWN};`,
  "inter.broker.listener.name": "IN",
  "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
  [`${PREFIX}.plain.sasl.jaas.config`]: PLAIN,
  [`${PREFIX}.scram-sha-256.sasl.jaas.config`]: `${MODULES}.scram.ScramLoginModule required;`,
  [`${PREFIX}.scram-sha-512.sasl.jaas.config`]: `${MODULES}.scram.ScramLoginModule required;`,
  [`${PREFIX}.plain.connections.max.reauth.ms`]: 5000,
};

test.before(async (context) => {
  context.house = new House({ settings: SETTINGS });
  await context.house.start();
});

test.after(async ({ house }) => await house.stop());

type Outcome<T> = T | "closed";

class Client {
  readonly #house: House;
  readonly #peer: Peer;

  constructor(house: House, peer: Peer) {
    this.#house = house;
    this.#peer = peer;
  }

  static async connect(house: House, port = SASL_PORT): Promise<Client> {
    const { clock, network } = house.world;
    const connecting = network.transport("client").connect({ host: HOST, port });
    const socket = await house.within(10_000, connecting);
    return new Client(house, new Peer(socket, { clock, clientId: "client" }));
  }

  async ask<A extends AnyApi>(
    api: A,
    version: number,
    body: RequestDraft<A>,
  ): Promise<Outcome<Response<A>>> {
    try {
      const asking = this.#peer.ask(api, { version, body }, { timeoutMs: 20_000 });
      return await this.#house.within(30_000, asking);
    } catch (error) {
      if (error instanceof Fault && /has ended/.test(error.message)) return "closed";
      throw error;
    }
  }

  /** The errors that it is told, up to the first. */
  async plain(user: string, password: string): Promise<Outcome<ErrorName>> {
    return (await this.#handshake("PLAIN")) ?? (await this.#send(`\0${user}\0${password}`)).error;
  }

  async scram(
    mechanism: ScramMechanism,
    user: string,
    password: string,
  ): Promise<Outcome<ErrorName>> {
    const refused = await this.#handshake(mechanism);
    if (refused !== undefined) return refused;
    const first = `n=${saslNameOf(user)},r=abc`;
    const { error, text } = await this.#send(`n,,${first}`);
    if (error !== "NONE") return error;
    const [, nonce, salt = "", iterations] = /^r=(.*),s=(.*),i=(.*)$/.exec(text) ?? [];
    const salting = { salt: Buffer.from(salt, "base64"), iterations: Number(iterations) };
    const salted = saltedPassword(mechanism, password, salting);
    const last = `c=biws,r=${nonce}`;
    const proof = clientProof(mechanism, salted, `${first},${text},${last}`);
    return (await this.#send(`${last},p=${Buffer.from(proof).toString("base64")}`)).error;
  }

  async #handshake(mechanism: string): Promise<Outcome<ErrorName> | undefined> {
    const answer = await this.ask(SaslHandshake, 1, { mechanism });
    if (answer === "closed") return answer;
    return answer.errorCode === 0 ? undefined : errorName(answer.errorCode);
  }

  async #send(token: string): Promise<{ error: Outcome<ErrorName>; text: string }> {
    const answer = await this.ask(SaslAuthenticate, 2, { authBytes: Buffer.from(token) });
    if (answer === "closed") return { error: answer, text: "" };
    const text = Buffer.from(answer.authBytes).toString();
    return { error: errorName(answer.errorCode), text };
  }
}

const newTopic = (name: string) => ({
  topics: [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
  timeoutMs: 5000,
});

function topics({ node }: House): string[] {
  return [...(node?.controller.image.topics.values() ?? [])].map(({ name }) => name);
}

/** Sets or deletes SCRAM credentials without authenticating. */
async function alter(house: House, changes: RequestDraft<typeof AlterUserScramCredentials>) {
  const admin = await Client.connect(house, CLIENT_PORT);
  const answer = await admin.ask(AlterUserScramCredentials, 0, changes);
  return answer === "closed" ? [] : answer.results.map(({ errorCode }) => errorName(errorCode));
}

function credential(name: string, mechanism: ScramMechanism, iterations = 4096) {
  const salting = { salt: Buffer.from("salt"), iterations };
  const number = SCRAM_MECHANISMS[mechanism];
  const salted = saltedPassword(mechanism, "secret", salting);
  return { name, mechanism: number, ...salting, saltedPassword: salted };
}

test("Before a login every request closes the connection, and nothing is done", async ({
  house,
}) => {
  const vote = { clusterId: null, voterId: 1, topics: [] };
  const first: ((client: Client) => Promise<unknown>)[] = [
    (client) => client.ask(Metadata, 9, { topics: null }),
    (client) => client.ask(CreateTopics, 5, newTopic("first")),
    (client) => client.ask(Vote, 0, vote),
    (client) => client.ask(SaslAuthenticate, 2, { authBytes: Buffer.from("\0alice\0al") }),
  ];
  for (const port of [SASL_PORT, CONTROLLER_PORT]) {
    for (const ask of first) assert.is(await ask(await Client.connect(house, port)), "closed");
  }
  const client = await Client.connect(house);
  await client.ask(SaslHandshake, 1, { mechanism: "PLAIN" });
  const refused = await client.ask(CreateTopics, 5, newTopic("second"));
  assert.is(
    refused === "closed" ? refused : errorName(refused.topics[0]?.errorCode ?? 0),
    "ILLEGAL_SASL_STATE",
  );
  assert.is(await client.ask(Metadata, 9, { topics: null }), "closed");
  assert.equal(topics(house), []);
});

test("PLAIN takes the users of the configuration", async ({ house }) => {
  const client = await Client.connect(house);
  assert.is(await client.plain("alice", "al"), "NONE");
  await client.ask(CreateTopics, 5, newTopic("of-alice"));
  assert.equal(topics(house), ["of-alice"]);
  for (const [user, password] of [
    ["alice", "bo"],
    ["Alice", "al"],
    ["", ""],
  ] as const) {
    const other = await Client.connect(house);
    assert.is(await other.plain(user, password), "SASL_AUTHENTICATION_FAILED");
    assert.is(await other.ask(CreateTopics, 5, newTopic("other")), "closed");
  }
  assert.equal(topics(house), ["of-alice"]);
});

test("Controllers take logins, too", async ({ house }) => {
  const client = await Client.connect(house, CONTROLLER_PORT);
  assert.is(await client.plain("bob", "bo"), "NONE");
  const answer = await client.ask(DescribeCluster, 1, {
    endpointType: 2,
    includeClusterAuthorizedOperations: false,
  });
  assert.is(answer === "closed" ? answer : answer.brokers.length, 1);
  const other = await Client.connect(house, CONTROLLER_PORT);
  assert.is(await other.plain("bob", "al"), "SASL_AUTHENTICATION_FAILED");
});

test("An expired session writes nothing", async ({ house }) => {
  const client = await Client.connect(house);
  assert.is(await client.plain("alice", "al"), "NONE");
  await house.pass(4000);
  assert.is(await client.plain("alice", "al"), "NONE");
  await house.pass(4000);
  assert.is.not(await client.ask(Metadata, 9, { topics: null }), "closed");
  await house.pass(2000);
  assert.is(await client.ask(CreateTopics, 5, newTopic("too-late")), "closed");
  assert.equal(topics(house), ["of-alice"]);
});

test("SCRAM takes the users of the cluster, as soon as they are there", async ({ house }) => {
  const name = "a=b,c";
  const upsertions = [credential(name, "SCRAM-SHA-256"), credential("few", "SCRAM-SHA-256", 1000)];
  const errors = await alter(house, { deletions: [], upsertions });
  assert.equal(errors, ["NONE", "UNACCEPTABLE_CREDENTIAL"]);
  const more = [credential("more", "SCRAM-SHA-512", 8192)];
  assert.equal(await alter(house, { deletions: [], upsertions: more }), ["NONE"]);
  const scram = async (user: string, mechanism: ScramMechanism, password = "secret") =>
    await (await Client.connect(house)).scram(mechanism, user, password);
  const client = await Client.connect(house);
  assert.is(await client.scram("SCRAM-SHA-256", name, "secret"), "NONE");
  assert.is(await scram("more", "SCRAM-SHA-512"), "NONE");
  const refused = "SASL_AUTHENTICATION_FAILED";
  assert.is(await scram("more", "SCRAM-SHA-256"), refused);
  assert.is(await scram("few", "SCRAM-SHA-256"), refused);
  assert.is(await scram(name, "SCRAM-SHA-256", "secret "), refused);
  const deletions = [{ name, mechanism: SCRAM_MECHANISMS["SCRAM-SHA-256"] }];
  assert.equal(await alter(house, { deletions, upsertions: [] }), ["NONE"]);
  assert.is(await scram(name, "SCRAM-SHA-256"), refused);
});

test.run();
