// What leaves the machine holds no secret, and still says everything else.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { HIDDEN, isSecretName, redact } from "./redact.ts";

const test = suite("redact");

const PEM = "-----BEGIN PRIVATE KEY-----\nMIIEvQ+/ab\nc3Q=\n-----END PRIVATE KEY-----";
const CERTIFICATE = "-----BEGIN CERTIFICATE-----\nMIIEvQ+/ab\n-----END CERTIFICATE-----";

const CASES: readonly (readonly [what: string, text: string, expected: string])[] = [
  ["properties", "a=b\nssl.key.password=x y;z\nc=d", `a=b\nssl.key.password=${HIDDEN}\nc=d`],
  ["long properties", "my.secret=x\\\n  y\nc=d", `my.secret=${HIDDEN}\nc=d`],
  ["variables", "export KAFKA_SSL_KEY_PASSWORD=x y", `export KAFKA_SSL_KEY_PASSWORD=${HIDDEN}`],
  ["JSON", `{"storePassword":"x\\"y","n":1}`, `{"storePassword":"${HIDDEN}","n":1}`],
  ["JSON with numbers", `{"password":12,"n":1}`, `{"password":"${HIDDEN}","n":1}`],
  [
    "JSON within JSON",
    JSON.stringify({ a: JSON.stringify({ password: `x"y\\`, n: 1 }) }),
    JSON.stringify({ a: JSON.stringify({ password: HIDDEN, n: 1 }) }),
  ],
  [
    "a file within JSON",
    `{"f":"a=b\\nk.secret=x y\\nc=d"}`,
    `{"f":"a=b\\nk.secret=${HIDDEN}\\nc=d"}`,
  ],
  ["YAML", "a:\n  - password: x y\n    b: c", `a:\n  - password: ${HIDDEN}\n    b: c`],
  ["YAML in blocks", "secret: |\n  x\n  y\nb: c", `secret: ${HIDDEN}\nb: c`],
  ["YAML with apostrophes", "password: 'it''s'\nb: c", `password: '${HIDDEN}'\nb: c`],
  [
    "variables of containers",
    "- name: MY_TOKEN\n  value: x y\n- name: B\n  value: c",
    `- name: MY_TOKEN\n  value: ${HIDDEN}\n- name: B\n  value: c`,
  ],
  [
    "variables of containers in JSON",
    `[{"name":"MY_TOKEN","value":"x"},{"name":"B","value":"c"}]`,
    `[{"name":"MY_TOKEN","value":"${HIDDEN}"},{"name":"B","value":"c"}]`,
  ],
  [
    "JAAS",
    `required username="a" password="x" user_bob="y";`,
    `required username="a" password="${HIDDEN}" user_bob="${HIDDEN}";`,
  ],
  ["a log", "failed with {password=x, user=b}", `failed with {password=${HIDDEN} user=b}`],
  ["a command line", "run --password x --topic t", `run --password ${HIDDEN} --topic t`],
  ["arguments", `["--api-key", "x", "y"]`, `["--api-key", "${HIDDEN}", "y"]`],
  [
    "a compose file",
    "- DB_PASS=x y\n- a: { A_PASSWORD: x y, B: c }\n- b: { PASSWORD: x y }\n- run --requirepass x",
    `- DB_PASS=${HIDDEN}\n- a: { A_PASSWORD: ${HIDDEN}, B: c }\n- b: { PASSWORD: ${HIDDEN} }\n` +
      `- run --requirepass ${HIDDEN}`,
  ],
  [
    "a default",
    "A_PASSWORD: ${PW:-x}\nB_SECRET=${S-y}",
    `A_PASSWORD: ${HIDDEN}\nB_SECRET=${HIDDEN}`,
  ],
  ["YAML on the next line", "password:\n  x y\nb: c", `password:\n  ${HIDDEN}\nb: c`],
  [
    "JAAS users",
    `user_a = "x" "user_a@b.org"="y" user_b=z`,
    `user_a = "${HIDDEN}" "user_a@b.org"="${HIDDEN}" user_b=${HIDDEN}`,
  ],
  ["properties without =", "ssl.keystore.password x y", `ssl.keystore.password ${HIDDEN}`],
  ["a list of passwords", "KAFKA_CLIENT_PASSWORDS=x,y", `KAFKA_CLIENT_PASSWORDS=${HIDDEN}`],
  ["basic authentication", "basic.auth.user.info=bob:x", `basic.auth.user.info=${HIDDEN}`],
  ["flags of keytool", "keytool -storepass x -list", `keytool -storepass ${HIDDEN} -list`],
  ["a URL", "http://me:p@ss@host:80/a", `http://me:${HIDDEN}@host:80/a`],
  ["a private key", `a ${PEM} b`, `a ${HIDDEN} b`],
  ["the end of a private key", `${PEM.slice(40)}\nb`, `${HIDDEN}\nb`],
  ["an encoded private key", `a: ${btoa(PEM)}\nb: c`, `a: ${HIDDEN}\nb: c`],
  ["a header", "Authorization: Bearer abcdefgh12", `Authorization: ${HIDDEN}`],
  ["a signed token", "got eyJhbGciOiJI.eyJzdWIi.c2ln here", `got ${HIDDEN} here`],
];

for (const [what, text, expected] of CASES) {
  test(`redact hides secrets in ${what}`, () => {
    assert.is(redact(text), expected);
    assert.is(redact(expected), expected, "again");
  });
}

test("redact leaves what is no secret", () => {
  const texts = [
    "1@host:9093,2@host:9093 PLAINTEXT://host:9092",
    "ssl.keystore.password=${file:/run/secrets/x:y}",
    "ssl.keystore.location=/etc/kafka/keys/server.p12",
    `{"password":null,"isSecret":true,"monkey":"a","topologyKey":"zone"}`,
    `{"msg":"there is no password: ","level":"info"}`,
    "tokens: 5\npassword:\n  secretKeyRef:\n    name: a",
    CERTIFICATE,
    `ca: ${btoa(CERTIFICATE)}`,
  ];
  for (const text of texts) assert.is(redact(text), text);
});

test("isSecretName knows names in all their spellings", () => {
  const secret = [
    "ssl.key.password",
    "SSL_KEY_PASSWORD",
    "clientSecret",
    "apiKey",
    "key",
    "tls.key",
  ];
  assert.equal(
    secret.filter((name) => !isSecretName(name)),
    [],
  );
  const open = [
    "monkey",
    "bypass",
    "ssl.key.password.file",
    "public.key",
    "secretName",
    "max.tokens",
    "",
  ];
  assert.equal(open.filter(isSecretName), []);
});

/** Ways to write a name and its secret down, each so that its reader gets the secret back. */
const WAYS: readonly ((name: string, secret: string) => string)[] = [
  (name, secret) => JSON.stringify({ a: 1, [name]: secret, b: [2] }),
  (name, secret) => JSON.stringify({ a: JSON.stringify({ [name]: secret, b: 2 }), c: 3 }),
  (name, secret) => JSON.stringify({ name, value: secret, isReadOnly: true }, null, 2),
  (name, secret) => `a=b\n${name}=${secret.replaceAll("\\", "\\\\")}\nc=d`,
  (name, secret) => JSON.stringify({ msg: `x ${name}=${JSON.stringify(secret)} y` }),
  (name, secret) => `a: b\n${name}: '${secret.replaceAll("'", "''")}'\nc: d`,
  (name, secret) => `a:\n  ${name}: ${JSON.stringify(secret)}\nc: d`,
  (name, secret) => `x ${name}="${secret.replaceAll(/["\\]/g, "\\$&")}" y="z";`,
];
const NAMES = [
  "password",
  "ssl.key.password",
  "MY_SECRET",
  "sasl.jaas.config",
  "accessKey",
  "token",
];

test("redact hides any secret, however it is written, and keeps JSON valid", async () => {
  const secrets = fc
    .string({ unit: "grapheme-ascii", minLength: 6, maxLength: 30 })
    // Such ones are no secrets, or what stands around them holds them too.
    .filter((text) => /^[^\s$<[{}\],:][^\r\n]*\S$/.test(text) && /\w{3}/.test(text));
  const ways = fc.constantFrom(...WAYS);
  const names = fc.constantFrom(...NAMES);
  await fc.assert(
    fc.property(names, secrets, ways, (name, secret, write) => {
      const text = write(name, secret);
      const hidden = redact(text);
      const [word = ""] = /\w{3,}/.exec(secret) ?? [];
      const isLeft = hidden.replaceAll(HIDDEN, "").replace(name, "").includes(word);
      const isOfText = write(name, "").includes(word);
      assert.ok(!isLeft || isOfText, `${text} → ${hidden}`);
      if (text.startsWith("{")) JSON.parse(hidden);
      assert.is(redact(hidden), hidden);
    }),
    { seed: 33, numRuns: 3000 },
  );
});

test("redact takes time that grows with the text alone", () => {
  const parts = ["password", `"`, "\\", " ", "key=", "a", "\n", "://", "@", "-----BEGIN "];
  for (const part of parts) {
    const began = performance.now();
    redact(part.repeat(200_000));
    assert.ok(performance.now() - began < 5000, part);
  }
});

test.run();
