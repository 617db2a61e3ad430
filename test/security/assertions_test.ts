// A node obtains its own OAuth token with a JWT assertion, which an independent library verifies.

import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { systemClock, systemRandom } from "@odradek/base";
import { readNodeConfig, routeToBrokers } from "@odradek/metadata/configs/mod";
import { credentialsOf } from "@odradek/network/security/sasl/client/configured";
import { saslLogin } from "@odradek/network/security/sasl/client/credentials";
import { listenOn } from "@odradek/network/transport";
import { jwtVerify } from "jose";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { freePort } from "../harness/ports.ts";

const test = suite("JWT assertions");
const OAUTH = "org.apache.kafka.common.security.oauthbearer";
const BEARER = `jwt.retriever.class=${OAUTH}.JwtBearerJwtRetriever`;
const KEY = "assertion.private.key.file=key";
const elliptic = generateKeyPairSync("ec", { namedCurve: "P-256" });

function pemOf(key: KeyObject, passphrase?: string): string {
  const encryption = passphrase ? { cipher: "aes-256-cbc", passphrase } : {};
  return key.export({ type: "pkcs8", format: "pem", ...encryption }).toString();
}

/** Returns the form that the token endpoint receives. `settings` follow `sasl.oauthbearer.`. */
async function formOf(settings: string[], contents: Record<string, string>) {
  let form: Record<string, string> = {};
  await using server = createServer(async (request, response) => {
    form = Object.fromEntries(new URLSearchParams(await text(request)));
    response.end(JSON.stringify({ access_token: request.headers.authorization ?? "issued" }));
  });
  const address = await listenOn(server, { host: "127.0.0.1", port: await freePort() });
  const url = `http://127.0.0.1:${address.port}/token`;
  const prefix = "listener.name.sasl_plaintext.oauthbearer.sasl";
  const overrides = [
    "listeners=SASL_PLAINTEXT://127.0.0.1:9092",
    "inter.broker.listener.name=SASL_PLAINTEXT",
    "listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "sasl.enabled.mechanisms=OAUTHBEARER",
    "sasl.mechanism.inter.broker.protocol=OAUTHBEARER",
    `${prefix}.jaas.config=${OAUTH}.OAuthBearerLoginModule required;`,
    `${prefix}.login.callback.handler.class=${OAUTH}.OAuthBearerLoginCallbackHandler`,
    ...[`token.endpoint.url=${url}`, ...settings].map((line) => `sasl.oauthbearer.${line}`),
  ];
  const environment = { KAFKA_OPTS: `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${url}` };
  const { sasl } = routeToBrokers(readNodeConfig({ overrides, environment }).node);
  assert.ok(sasl?.mechanism === "OAUTHBEARER");
  const readWhole = async (path: string) =>
    contents[path] ? Buffer.from(contents[path]) : undefined;
  const ports = { clock: systemClock, random: systemRandom, files: { readWhole } };
  const exchange = saslLogin(credentialsOf(sasl, ports), systemRandom).begin(address);
  assert.match(new TextDecoder().decode(await exchange.step(new Uint8Array(0))), "Bearer issued");
  return form;
}

test("the jwt-bearer grant sends an assertion with the claims and the template", async () => {
  const { privateKey, publicKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const own = ["claim.iss=node", "claim.aud=idp", "template.file=t", "private.key.passphrase=word"];
  const { assertion = "", ...rest } = await formOf(
    [BEARER, KEY, "scope=kafka", ...own.map((line) => `assertion.${line}`)],
    { key: pemOf(privateKey, "word"), t: '{"header":{"kid":"1"},"payload":{"sub":"s","exp":1}}' },
  );
  assert.equal(rest, { grant_type: "urn:ietf:params:oauth:grant-type:jwt-bearer", scope: "kafka" });
  const { payload, protectedHeader } = await jwtVerify(assertion, publicKey);
  assert.equal(protectedHeader, { kid: "1", alg: "RS256", typ: "JWT" });
  const { iat = 0 } = payload;
  assert.equal(payload, { iss: "node", aud: "idp", sub: "s", iat, exp: iat + 300, nbf: iat - 60 });
});

test("an assertion replaces the secret of the client credentials grant", async () => {
  const own = ["claim.iss=node", "algorithm=es256", "claim.jti.include=true"];
  const { client_assertion: assertion = "", ...rest } = await formOf(
    [KEY, "client.credentials.client.id=node", ...own.map((line) => `assertion.${line}`)],
    { key: pemOf(elliptic.privateKey) },
  );
  assert.equal(rest, {
    grant_type: "client_credentials",
    client_assertion_type: "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
    client_id: "node",
  });
  assert.is((await jwtVerify(assertion, elliptic.publicKey)).payload.jti?.length, 32);
});

test("an issuer claim without a private key is an error, even beside a client secret", async () => {
  const client = ["id=node", "secret=word"].map((line) => `client.credentials.client.${line}`);
  const outcome = await formOf([...client, "assertion.claim.iss=node"], {}).then(String, String);
  assert.match(outcome, /assertion\.private\.key\.file: it is missing/);
});

test("an assertion in a file is sent as it is", async () => {
  assert.is((await formOf([BEARER, "assertion.file=a"], { a: "x.y.z\n" }))["assertion"], "x.y.z");
});

test("errors name the key or the file", async () => {
  const key = pemOf(elliptic.privateKey);
  const template = ["assertion.algorithm=ES256", "assertion.template.file=key"];
  for (const [settings, files, expected] of [
    [[], {}, /assertion\.private\.key\.file: it is missing/],
    [[KEY], {}, /no private key in "key"/],
    [[KEY], { key }, /RS256 cannot use prime256v1/],
    [[KEY], { key: pemOf(elliptic.privateKey, "word") }, /passphrase is wrong/],
    [[KEY, ...template], { key }, /Invalid assertion template "key"/],
  ] as const) {
    assert.match(await formOf([BEARER, ...settings], files).then(String, String), expected);
  }
});

test.run();
