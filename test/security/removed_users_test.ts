// Removing a user or a delegation token closes its connections, and no others.
// Runs in test:full.

import { systemClock, systemRandom } from "@odradek/base";
import { dial } from "@odradek/network/outgoing/dial";
import type { Peer } from "@odradek/network/peer";
import { type SaslCredentials, saslLogin } from "@odradek/network/security/sasl/client/credentials";
import { tcpTransport } from "@odradek/network/transport";
import { AlterUserScramCredentials } from "@odradek/protocol/messages/alter_user_scram_credentials";
import { CreateDelegationToken } from "@odradek/protocol/messages/create_delegation_token";
import { ExpireDelegationToken } from "@odradek/protocol/messages/expire_delegation_token";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../harness/commands.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import { eventually, until } from "../harness/wait.ts";

const SCRAM = "SCRAM-SHA-512";
const MODULES = "org.apache.kafka.common.security";
const PLAIN_KEY = "listener.name.sasl_plaintext.plain.sasl.jaas.config";
const SCRAM_KEY = PLAIN_KEY.replace(".plain.", ".scram-sha-512.");
const TIMEOUT = { timeoutMs: 30_000 };
const test = suite("removed users");
const peers: Peer[] = [];
let folder: string;
let port: number;
let node: NodeProcess;

function plainEntry(...users: string[]): string {
  const options = users.map((user) => `user_${user}="${user}-secret"`).join(" ");
  return `${MODULES}.plain.PlainLoginModule required ${options};`;
}

test.before(async () => {
  folder = await temporaryFolder("removed-users");
  port = await freePorts(3);
  const overrides = [
    `listeners=PLAINTEXT://127.0.0.1:${port},SASL_PLAINTEXT://127.0.0.1:${port + 1}`,
    "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT," +
      "SASL_PLAINTEXT:SASL_PLAINTEXT",
    `sasl.enabled.mechanisms=PLAIN,${SCRAM}`,
    `${PLAIN_KEY}=${plainEntry("carol", "dave")}`,
    `${SCRAM_KEY}=${MODULES}.scram.ScramLoginModule required;`,
    "delegation.token.secret.key=token-secret",
    `odradek.schema.registry.listener=127.0.0.1:${port + 2}`,
  ];
  node = await startProcess({ port, dataDir: folder, overrides });
});

test.after(async () => {
  for (const peer of peers) peer.destroy();
  await node?.stop();
  await removeFolder(folder);
});

async function alter(...args: string[]): Promise<void> {
  const server = ["--bootstrap-server", `127.0.0.1:${port}`];
  assert.match(await textOf("configs", "--alter", ...args, ...server), /^Completed/m);
}

async function connect(credentials: SaslCredentials): Promise<Peer> {
  const sasl = saslLogin(credentials, systemRandom);
  const options = { transport: tcpTransport(), clock: systemClock, clientId: "test", sasl };
  const peer = await dial({ host: "127.0.0.1", port: port + 1 }, options);
  peers.push(peer);
  return peer;
}

function connectAs(username: string, mechanism: "PLAIN" | typeof SCRAM): Promise<Peer> {
  return eventually(() => connect({ mechanism, username, password: `${username}-secret` }));
}

async function connectWithToken(owner: Peer): Promise<{ peer: Peer; hmac: Uint8Array }> {
  const body = {
    ownerPrincipalType: null,
    ownerPrincipalName: null,
    renewers: [],
    maxLifetimeMs: -1n,
  };
  const { tokenId, hmac } = await owner.ask(CreateDelegationToken, { version: 3, body }, TIMEOUT);
  const secret = { username: tokenId, password: Buffer.from(hmac).toString("base64") };
  const peer = await eventually(() =>
    connect({ mechanism: SCRAM, ...secret, isDelegationToken: true }),
  );
  return { peer, hmac };
}

async function registryStatus(user: string): Promise<number> {
  const headers = { authorization: `Basic ${btoa(`${user}:${user}-secret`)}` };
  return (await fetch(`http://127.0.0.1:${port + 2}/subjects`, { headers })).status;
}

test("deleting a SCRAM user closes its connections and those of its tokens", async () => {
  const setPassword = (user: string, password = `${user}-secret`) =>
    alter("--user", user, "--add-config", `${SCRAM}=[password=${password}]`);
  await Promise.all([setPassword("alice"), setPassword("bob")]);
  const [alice, bob] = [await connectAs("alice", SCRAM), await connectAs("bob", SCRAM)];
  const [ofAlice, ofBob] = [await connectWithToken(alice), await connectWithToken(bob)];
  await setPassword("alice", "another-secret");
  await alter("--user", "bob", "--delete-config", SCRAM);
  await until("bob is disconnected", () => !bob.isOpen && !ofBob.peer.isOpen);
  assert.ok(alice.isOpen && ofAlice.peer.isOpen, "a new password closes nothing");
});

test("a user that is created again at once loses its old connections", async () => {
  const create = ["--user", "frank", "--add-config", `${SCRAM}=[password=frank-secret]`];
  await alter(...create);
  for (let round = 0; round < 3; round++) {
    const frank = await connectAs("frank", SCRAM);
    await alter("--user", "frank", "--delete-config", SCRAM);
    await alter(...create);
    await until("frank is disconnected", () => !frank.isOpen);
  }
});

test("a user that deletes itself gets the response, and is then disconnected", async () => {
  for (let round = 0; round < 5; round++) {
    await alter("--user", "grace", "--add-config", `${SCRAM}=[password=grace-secret]`);
    const grace = await connectAs("grace", SCRAM);
    const body = { deletions: [{ name: "grace", mechanism: 2 }], upsertions: [] };
    const { results } = await grace.ask(AlterUserScramCredentials, { version: 0, body }, TIMEOUT);
    assert.is(results[0]?.errorCode, 0);
    await until("grace is disconnected", () => !grace.isOpen);
  }
});

test("expiring a delegation token closes only its connections", async () => {
  const carol = await connectAs("carol", "PLAIN");
  const [first, second] = [await connectWithToken(carol), await connectWithToken(carol)];
  const body = { hmac: first.hmac, expiryTimePeriodMs: -1n };
  await carol.ask(ExpireDelegationToken, { version: 2, body }, TIMEOUT);
  await until("the token is disconnected", () => !first.peer.isOpen);
  assert.ok(carol.isOpen && second.peer.isOpen);
});

test("a dynamic change of the PLAIN users applies at once, also to the registry", async () => {
  const [carol, dave] = [await connectAs("carol", "PLAIN"), await connectAs("dave", "PLAIN")];
  await eventually(async () => assert.is(await registryStatus("dave"), 200));
  await alter("--broker", "1", "--add-config", `${PLAIN_KEY}=[${plainEntry("carol", "erin")}]`);
  await until("dave is disconnected", () => !dave.isOpen);
  const again = connect({ mechanism: "PLAIN", username: "dave", password: "dave-secret" });
  assert.match(await again.then(String, String), /Invalid username or password/);
  await eventually(async () => assert.is(await registryStatus("dave"), 401));
  await connectAs("erin", "PLAIN");
  assert.ok(carol.isOpen);
});

test.run();
