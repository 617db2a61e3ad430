// Delegation tokens at a whole node: clients log in with them, until they end.

import { systemClock, systemRandom } from "@odradek/base";
import type { ClientExchange, SaslLogin } from "@odradek/network/security/sasl/client/exchange";
import { dial } from "@odradek/network/outgoing/dial";
import type { Peer } from "@odradek/network/peer";
import { clientProof, saltedPassword } from "@odradek/network/security/sasl/scram";
import { tcpTransport } from "@odradek/network/transport";
import { errorName } from "@odradek/protocol/errors";
import { CreateDelegationToken } from "@odradek/protocol/messages/create_delegation_token";
import { DescribeDelegationToken } from "@odradek/protocol/messages/describe_delegation_token";
import { ExpireDelegationToken } from "@odradek/protocol/messages/expire_delegation_token";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { RenewDelegationToken } from "@odradek/protocol/messages/renew_delegation_token";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";

interface House {
  folder: string;
  /** The secrets of tokens that were given out. */
  hmacs: Uint8Array[];
  port: number;
  node: NodeProcess;
}

interface Token {
  readonly tokenId: string;
  readonly hmac: Uint8Array;
}

const SECRET = "planted-secret";
const MECHANISM = "SCRAM-SHA-512";
const MODULES = "org.apache.kafka.common.security";
/** Limits the wait for an answer. */
const PATIENCE = { timeoutMs: 30_000 };
const test = suite<House>("delegation tokens");

test.before(async (house) => {
  house.folder = await temporaryFolder("tokens");
  house.hmacs = [];
  house.port = await freePorts(2);
  const users = ["admin", "alice", "bob"].map((name) => `user_${name}="${name}"`).join(" ");
  const map = "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT";
  const own = "listener.name.sasl_plaintext";
  house.node = await startProcess({
    port: house.port,
    dataDir: house.folder,
    environment: { KAFKA_LOG4J_ROOT_LOGLEVEL: "TRACE" },
    overrides: [
      `listeners=PLAINTEXT://127.0.0.1:${house.port},SASL_PLAINTEXT://127.0.0.1:${house.port + 1}`,
      `listener.security.protocol.map=${map}`,
      `sasl.enabled.mechanisms=PLAIN,${MECHANISM}`,
      `${own}.plain.sasl.jaas.config=${MODULES}.plain.PlainLoginModule required ${users};`,
      `${own}.scram-sha-512.sasl.jaas.config=${MODULES}.scram.ScramLoginModule required;`,
      "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users=User:admin;User:ANONYMOUS",
      `delegation.token.secret.key=${SECRET}`,
    ],
  });
});

test.after(async ({ node, folder }) => {
  await node?.stop();
  await removeFolder(folder);
});

function reach(port: number, sasl?: Omit<SaslLogin, "random">): Promise<Peer> {
  return dial(
    { host: "127.0.0.1", port },
    {
      transport: tcpTransport(),
      clock: systemClock,
      clientId: "test",
      sasl: sasl && { ...sasl, random: systemRandom },
    },
  );
}

function asUser({ port }: House, name: string): Promise<Peer> {
  const tokens = [Buffer.from(`\0${name}\0${name}`)];
  return reach(port + 1, { mechanism: "PLAIN", begin: () => ({ step: () => tokens.shift() }) });
}

const IS_TOKEN = ",tokenauth=true";

/** `extension`: what says that the name is the id of a token. */
function byToken({ port }: House, token: Token, extension = IS_TOKEN): Promise<Peer> {
  return reach(port + 1, { mechanism: MECHANISM, begin: () => tokenExchange(token, extension) });
}

function tokenExchange({ tokenId, hmac }: Token, extension: string): ClientExchange {
  const bare = `n=${tokenId},r=abc${extension}`;
  const password = Buffer.from(hmac).toString("base64");
  const prove = (challenge: string): string => {
    const [, nonce = "", salt = "", count = ""] = /^r=(.*),s=(.*),i=(\d+)$/.exec(challenge) ?? [];
    const salting = { salt: Buffer.from(salt, "base64"), iterations: Number(count) };
    const unproven = `c=biws,r=${nonce}`;
    const salted = saltedPassword(MECHANISM, password, salting);
    const proof = clientProof(MECHANISM, salted, `${bare},${challenge},${unproven}`);
    return `${unproven},p=${Buffer.from(proof).toString("base64")}`;
  };
  const steps = [() => `n,,${bare}`, prove];
  return {
    step: (challenge) => {
      const message = steps.shift()?.(Buffer.from(challenge).toString());
      return message === undefined ? undefined : Buffer.from(message);
    },
  };
}

async function newToken(peer: Peer, maxLifetimeMs = -1n) {
  const renewers = [{ principalType: "User", principalName: "bob" }];
  const owner = { ownerPrincipalType: null, ownerPrincipalName: null };
  const body = { ...owner, renewers, maxLifetimeMs };
  return await peer.ask(CreateDelegationToken, { version: 3, body }, PATIENCE);
}

async function refusal(promise: Promise<Peer>): Promise<string> {
  const peer = await promise.catch((error: unknown) => error as { readonly error: string });
  if ("error" in peer) return peer.error;
  (peer as Peer).destroy();
  return "NONE";
}

test("a client logs in with a token as its owner, and gets no further one by it", async (house) => {
  const alice = await asUser(house, "alice");
  const token = await newToken(alice);
  assert.is(errorName(token.errorCode), "NONE");
  house.hmacs.push(token.hmac);
  const asAlice = await byToken(house, token);
  const { tokens } = await asAliceSees(alice);
  assert.equal(
    tokens.map(({ tokenId, principalName }) => [tokenId, principalName]),
    [[token.tokenId, "alice"]],
  );
  assert.is(errorName((await newToken(asAlice)).errorCode), "DELEGATION_TOKEN_REQUEST_NOT_ALLOWED");
  const topics = { version: 12, body: { topics: [] } } as never;
  assert.ok((await asAlice.ask(Metadata, topics, PATIENCE)).brokers.length > 0);
  assert.is(await refusal(byToken(house, token, "")), "SASL_AUTHENTICATION_FAILED");
  const guessed = { ...token, hmac: new Uint8Array(64) };
  assert.is(await refusal(byToken(house, guessed)), "SASL_AUTHENTICATION_FAILED");
  for (const peer of [alice, asAlice]) peer.destroy();
});

function asAliceSees(alice: Peer) {
  return alice.ask(DescribeDelegationToken, { version: 3, body: { owners: null } }, PATIENCE);
}

test("a token that has ended lets no client in", async (house) => {
  const [alice, bob, admin] = (await Promise.all(
    ["alice", "bob", "admin"].map((name) => asUser(house, name)),
  )) as [Peer, Peer, Peer];
  const token = await newToken(alice, 60_000n);
  const { hmac } = token;
  house.hmacs.push(hmac);
  const renewed = { version: 2, body: { hmac, renewPeriodMs: 30_000n } };
  const mismatch = await admin.ask(RenewDelegationToken, renewed, PATIENCE);
  assert.is(errorName(mismatch.errorCode), "DELEGATION_TOKEN_OWNER_MISMATCH");
  assert.is(errorName((await bob.ask(RenewDelegationToken, renewed, PATIENCE)).errorCode), "NONE");
  assert.is(await refusal(byToken(house, token)), "NONE");
  const ended = { version: 2, body: { hmac, expiryTimePeriodMs: 0n } };
  const { expiryTimestampMs } = await bob.ask(ExpireDelegationToken, ended, PATIENCE);
  while (Date.now() <= Number(expiryTimestampMs)) await new Promise(setImmediate);
  assert.is(await refusal(byToken(house, token)), "SASL_AUTHENTICATION_FAILED");
  const late = await bob.ask(RenewDelegationToken, renewed, PATIENCE);
  assert.is(errorName(late.errorCode), "DELEGATION_TOKEN_EXPIRED");
  for (const peer of [alice, bob, admin]) peer.destroy();
});

test("the plain listener gives no token, not even to a super user", async ({ port }) => {
  const peer = await reach(port);
  const { errorCode, hmac } = await newToken(peer);
  assert.equal([errorName(errorCode), hmac.length], ["DELEGATION_TOKEN_REQUEST_NOT_ALLOWED", 0]);
  peer.destroy();
});

test("the log of the node has no secret of a token at any level", ({ node, hmacs }) => {
  const log = node.output();
  assert.match(log, '"level":"debug"');
  assert.is(hmacs.length, 2);
  const texts = hmacs.flatMap((hmac) => {
    const bytes = Buffer.from(hmac);
    return [bytes.toString("base64"), bytes.toString("hex"), bytes.join(",")];
  });
  for (const text of [SECRET, ...texts]) assert.not(log.includes(text));
});

test.run();
