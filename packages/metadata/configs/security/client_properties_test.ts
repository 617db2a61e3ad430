// What client properties say of TLS and logins, and what is refused by name.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readClientSecurity } from "./client_properties.ts";

const test = suite("client properties");

const KAFKA = "org.apache.kafka.common.security";
const PLAIN = `${KAFKA}.plain.PlainLoginModule required username="alice" password="al,=";`;
const SCRAM = `${KAFKA}.scram.ScramLoginModule required username="alice" password="al";`;
const URL = "https://id.example/token";

type Environment = Readonly<Record<string, string>>;

async function read(properties: object, environment: Environment = {}) {
  const file = `Other { };\nKafkaClient { ${SCRAM} };`;
  return await readClientSecurity({
    properties: new Map(Object.entries(properties)),
    environment,
    readJaasFile: (path) => Promise.resolve(path === "/jaas" ? file : ""),
  });
}

async function refusal(properties: object, environment?: Environment): Promise<string> {
  const read_ = read(properties, environment);
  return await read_.then(
    () => "accepted",
    (error: Error) => error.message,
  );
}

const SASL = { "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN" };

test("readClientSecurity needs neither TLS nor login by default", async () => {
  assert.equal(await read({ "client.id": "a" }), { tls: undefined, sasl: undefined });
});

test("readClientSecurity reads passwords of PLAIN and SCRAM, and delegation tokens", async () => {
  const alice = { username: "alice", password: "al", isDelegationToken: false };
  const { tls, sasl } = await read({ ...SASL, "sasl.jaas.config": PLAIN });
  assert.equal(sasl, { ...alice, mechanism: "PLAIN", password: "al,=" });
  assert.is(tls?.checksHost, true);
  const scram = { "security.protocol": "sasl_plaintext", "sasl.mechanism": "SCRAM-SHA-512" };
  const token = SCRAM.replace(";", " tokenauth=true;");
  const found = await read({ ...scram, "sasl.jaas.config": token });
  assert.equal(found.sasl, { ...alice, mechanism: "SCRAM-SHA-512", isDelegationToken: true });
  assert.is(found.tls, undefined);
  const environment = { KAFKA_OPTS: "-Djava.security.auth.login.config=/jaas" };
  assert.equal((await read(scram, environment)).sasl, { ...alice, mechanism: "SCRAM-SHA-512" });
});

test("readClientSecurity reads key stores and trust stores of TLS", async () => {
  const { tls } = await read({
    "security.protocol": "SSL",
    "ssl.truststore.location": "/trust.jks",
    "ssl.truststore.password": "changeit",
    "ssl.keystore.type": "PEM",
    "ssl.keystore.key": "key",
    "ssl.keystore.certificate.chain": "chain",
    "ssl.endpoint.identification.algorithm": "",
  });
  assert.is(tls?.trustStore?.location, "/trust.jks");
  assert.is(tls?.keyStore?.text, "key\nchain");
  assert.is(tls?.checksHost, false);
});

test("readClientSecurity reads where tokens come from", async () => {
  const oauth = { "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER" };
  const module = `${KAFKA}.oauthbearer.OAuthBearerLoginModule required`;
  const unsecured =
    `${module} unsecuredLoginStringClaim_sub="alice" ` +
    `unsecuredLoginListClaim_scope="|a|b" unsecuredLoginExtension_traceId="7";`;
  assert.equal((await read({ ...oauth, "sasl.jaas.config": unsecured })).sasl, {
    mechanism: "OAUTHBEARER",
    source: {
      kind: "unsecured",
      claims: { sub: "alice", scope: ["a", "b"] },
      lifetimeSeconds: 3600,
    },
    extensions: { traceId: "7" },
  });
  const issued = {
    ...oauth,
    "sasl.jaas.config": `${module};`,
    "sasl.login.callback.handler.class": `${KAFKA}.oauthbearer.OAuthBearerLoginCallbackHandler`,
    "sasl.oauthbearer.token.endpoint.url": URL,
    "sasl.oauthbearer.client.credentials.client.id": "me",
    "sasl.oauthbearer.client.credentials.client.secret": "hush",
  };
  const allowing = `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=https://a,${URL}`;
  const { sasl } = await read(issued, { KAFKA_OPTS: allowing });
  assert.is(sasl?.mechanism === "OAUTHBEARER" && sasl.source.kind, "endpoint");
  assert.match(
    await refusal(issued),
    /token\.endpoint\.url: .* is not an allowed URL; add -Dorg\./,
  );
  assert.match(
    await refusal({ ...oauth, "sasl.jaas.config": `${module};` }),
    /does not name a principal/,
  );
});

for (const [what, properties, expected] of [
  ["an unknown protocol", { "security.protocol": "TLS" }, /^Cannot use security\.protocol: "TLS"/],
  ["no mechanism", { "security.protocol": "SASL_SSL" }, /^Cannot use sasl\.mechanism: Kerberos/],
  ["no credentials", SASL, /^Cannot use sasl\.jaas\.config: it is missing; set it to: org\.apache/],
  ["a strange module", { ...SASL, "sasl.jaas.config": "a.B required;" }, /module a\.B; use org\./],
  [
    "no password",
    {
      ...SASL,
      "sasl.jaas.config": `${KAFKA}.plain.PlainLoginModule required username="a";`,
    },
    /the entry has no password/,
  ],
  [
    "a Java class",
    {
      "security.protocol": "SSL",
      "ssl.engine.factory.class": "a.B",
    },
    /^Cannot use ssl\.engine\.factory\.class: Java classes cannot be loaded/,
  ],
  [
    "a class that has the password",
    {
      ...SASL,
      "sasl.jaas.config": PLAIN,
      "sasl.login.callback.handler.class": "a.B",
    },
    /^Cannot use sasl\.login\.callback\.handler\.class: the Java class a\.B/,
  ],
] as const) {
  test(`readClientSecurity refuses ${what}`, async () => {
    const message = await refusal(properties);
    assert.match(message, expected);
    assert.not.match(message, /al,=/);
  });
}

test.run();
