// A real node that takes the tokens of an identity provider, and passwords from the JAAS file that
// Kafka's start script passes to Java.
// Runs in test:full.

import { writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { systemClock } from "@odradek/base";
import { Peer, tcpTransport } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { SaslAuthenticate } from "@odradek/protocol/messages/sasl_authenticate";
import { SaslHandshake } from "@odradek/protocol/messages/sasl_handshake";
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { failedStart, type NodeProcess, startProcess } from "../harness/processes.ts";

interface Place {
  folder: string;
  /** Publishes the keys. */
  provider: Server;
  url: string;
  calls: number;
  settings: readonly string[];
  port: number;
  node: NodeProcess;
}

const test = suite<Place>("a node and an identity provider");

const CLASSES = "org.apache.kafka.common.security";
const pair = await generateKeyPair("ES256");

test.before(async (place) => {
  place.folder = await temporaryFolder("provider");
  place.calls = 0;
  const keys = JSON.stringify({ keys: [{ ...(await exportJWK(pair.publicKey)), kid: "k" }] });
  place.provider = createServer((_, response) => {
    place.calls++;
    response.end(keys);
  });
  await new Promise<void>((resolve) => place.provider.listen(0, "127.0.0.1", resolve));
  place.url = `http://127.0.0.1:${(place.provider.address() as AddressInfo).port}/keys`;
  const first = await freePorts(2);
  place.port = first + 1;
  const bearer = "listener.name.out.oauthbearer";
  place.settings = [
    `listeners=IN://127.0.0.1:${first},OUT://127.0.0.1:${place.port}`,
    "listener.security.protocol.map=IN:PLAINTEXT,OUT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name=IN",
    "sasl.enabled.mechanisms=PLAIN,OAUTHBEARER",
    `${bearer}.sasl.server.callback.handler.class=` +
      `${CLASSES}.oauthbearer.OAuthBearerValidatorCallbackHandler`,
    `sasl.oauthbearer.jwks.endpoint.url=${place.url}`,
    "sasl.oauthbearer.expected.audience=kafka",
    "sasl.oauthbearer.expected.issuer=https://id.example",
    "sasl.oauthbearer.clock.skew.seconds=0",
  ];
  const jaas = join(place.folder, "jaas.conf");
  await writeFile(
    jaas,
    `KafkaServer {
    ${CLASSES}.plain.PlainLoginModule required user_alice="al";
    ${CLASSES}.oauthbearer.OAuthBearerLoginModule required;
  };`,
  );
  const file = `-Djava.security.auth.login.config=${jaas}`;
  const allowed = "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls";
  const args = place.settings.flatMap((setting) => ["--override", setting]);
  const refused = await failedStart(args, { KAFKA_OPTS: `${file} ${allowed}=${place.url}/other` });
  assert.is(refused.code, 1);
  assert.match(refused.output, `jwks.endpoint.url: ${place.url} is not allowed; add -Dorg`);
  assert.is(place.calls, 0);
  process.env["KAFKA_OPTS"] = `${file} ${allowed}=${place.url}`;
  const dataDir = join(place.folder, "data");
  place.node = await startProcess({ port: first, dataDir, overrides: place.settings });
  delete process.env["KAFKA_OPTS"];
});

test.after(async ({ folder, node, provider }) => {
  await node.stop();
  provider.close();
  await removeFolder(folder);
});

const timeoutMs = 30_000;

async function connect(port: number): Promise<Peer> {
  const socket = await tcpTransport().connect({ host: "127.0.0.1", port });
  return new Peer(socket, { clock: systemClock, clientId: "test" });
}

async function logIn(peer: Peer, mechanism: string, tokens: readonly string[]) {
  await peer.ask(SaslHandshake, { version: 1, body: { mechanism } }, { timeoutMs });
  const answers: string[] = [];
  let lifetimeMs = 0;
  for (const token of tokens) {
    const body = { authBytes: Buffer.from(token) };
    const answer = await peer.ask(SaslAuthenticate, { version: 2, body }, { timeoutMs });
    answers.push(`${errorName(answer.errorCode)} ${Buffer.from(answer.authBytes).toString()}`);
    lifetimeMs = Number(answer.sessionLifetimeMs);
  }
  return { answers, lifetimeMs };
}

function bearer(seconds: number): Promise<string> {
  const now = Date.now() / 1000;
  const claims = { sub: "alice", aud: "kafka", iss: "https://id.example", iat: now };
  return new SignJWT({ ...claims, exp: now + seconds })
    .setProtectedHeader({ alg: "ES256", kid: "k" })
    .sign(pair.privateKey)
    .then((token) => `n,,\x01auth=Bearer ${token}\x01\x01`);
}

test("A token lets its user in until it expires", async ({ port }) => {
  const peer = await connect(port);
  const { answers, lifetimeMs } = await logIn(peer, "OAUTHBEARER", [await bearer(2)]);
  assert.equal(answers, ["NONE "]);
  assert.ok(lifetimeMs > 0 && lifetimeMs <= 2000, `${lifetimeMs} ms`);
  const ask = () => peer.ask(Metadata, { version: 9, body: { topics: [] } }, { timeoutMs });
  assert.is((await ask()).brokers.length, 1);
  while (peer.isOpen) await ask().catch(() => undefined);
  const late = await logIn(await connect(port), "OAUTHBEARER", [await bearer(-1), "\x01"]);
  assert.equal(late.answers, ['NONE {"status":"invalid_token"}', "SASL_AUTHENTICATION_FAILED "]);
});

test("Users of the JAAS file log in by password", async ({ port, node }) => {
  const { answers } = await logIn(await connect(port), "PLAIN", ["\0alice\0al"]);
  assert.equal(answers, ["NONE "]);
  assert.not.match(node.output(), /Ignoring KAFKA_OPTS/);
});

test.run();
