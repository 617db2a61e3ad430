// Placeholders never become credentials, in any source of a node or a client.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readNodeConfig } from "../node_config.ts";
import { readClientSecurity } from "../security/client_properties.ts";
import { checkLogins, readLogins } from "../security/sasl.ts";
import { jaasFilePath } from "../sources/java_properties.ts";
import { withReferenced } from "../sources/node_sources.ts";
import { placeholderIn } from "./placeholder.ts";

const test = suite("credentials/placeholder");

const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const KEY = "listener.name.out.plain.sasl.jaas.config";
const ALLOW = "odradek.allow.placeholder.credentials";
const PLACEHOLDERS = [
  "${admin.password}",
  "pre-${PW}",
  "${{ secrets.PW }}",
  "$(ADMIN_PASSWORD)",
  "{{ .Values.password }}",
  "$ADMIN_PW",
  "$password",
  "%ADMIN_PW%",
];

interface Given {
  readonly overrides?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly file?: string;
}

/** The PLAIN passwords and the warnings of a node that starts. */
function start({ overrides = [], environment = {}, file }: Given) {
  const jaasFile = file === undefined ? undefined : { path: "/jaas.conf", text: file };
  const all = ["sasl.enabled.mechanisms=PLAIN", ...overrides];
  const places = { environment, read: () => ({ problem: "there is no such file" }) };
  const { node, warnings } = readNodeConfig(
    withReferenced({ environment, overrides: all, jaasFile }, places),
  );
  const sources = { ...node.loginSources, config: node.config };
  const more = checkLogins(sources, [{ name: "OUT", protocol: "SASL_SSL" }]);
  const logins = readLogins(sources, { name: "OUT", securityProtocol: "SASL_SSL" });
  const passwords = Object.fromEntries(logins?.mechanisms[0]?.passwords ?? []);
  return { passwords, warnings, credentialWarnings: more };
}

function startError(given: Given): string {
  try {
    return `started with ${JSON.stringify(start(given).passwords)}`;
  } catch (error) {
    return (error as Error).message;
  }
}

const fileWith = (password: string): string =>
  `Client { a.B required keyTab="\${user.home}/k"; };\n` +
  `KafkaServer { ${PLAIN} user_admin="${password}"; };`;

test("placeholderIn accepts real passwords with $, %, and braces", () => {
  for (const password of ["pa$$word", "$ecret", "$2a$10$abc", "a${b", "{a}", "50%OFF%", "$1", ""]) {
    assert.is(placeholderIn(password), undefined, password);
  }
});

test("a JAAS file gets the values of Java properties", () => {
  const environment = { KAFKA_OPTS: "-Dadmin.password=real -Db=x=y" };
  const { passwords, warnings } = start({
    environment,
    file: fileWith("${admin.password}${/}${b}${c"),
  });
  assert.equal(passwords, { admin: "real/x=y${c" });
  assert.equal(warnings, []);
});

test("Java properties come from every variable of Kafka's script, also in quotes", () => {
  const file = fileWith("${pw}");
  for (const environment of [
    { KAFKA_OPTS: `"-Dother=1 -Dpw=real"` },
    { KAFKA_OPTS: `'-Dpw=real' '-Dother=1'` },
    { KAFKA_JMX_OPTS: "-Dpw=real" },
    { KAFKA_JMX_OPTS: "-Dpw=overridden", KAFKA_OPTS: "-Dpw=real" },
  ]) {
    assert.equal(start({ environment, file }).passwords, { admin: "real" });
  }
  const { warnings } = start({ environment: { KAFKA_OPTS: "-Xss1m -Dpw=real" }, file });
  assert.match(warnings[0] ?? "", "Ignoring KAFKA_OPTS (except pw):");
});

test("jaasFilePath finds the file however it is named", () => {
  const flag = "-Djava.security.auth.login.config=";
  for (const options of [`${flag}/j`, `"${flag}/j"`, `${flag}"/j"`, `${flag}=file:///j`]) {
    assert.is(jaasFilePath({ KAFKA_OPTS: options }), "/j", options);
    assert.is(jaasFilePath({ KAFKA_JMX_OPTS: options }), "/j", options);
  }
  assert.is(jaasFilePath({}), undefined);
});

test("a JAAS file is rejected if a property is missing, empty, or a placeholder itself", () => {
  const file = fileWith("${pw}");
  assert.match(
    startError({ file }),
    "/jaas.conf: user_admin in the entry at line 2 refers to the Java property pw, which is not " +
      "set; add -Dpw=… to KAFKA_OPTS",
  );
  assert.match(startError({ file, environment: { KAFKA_OPTS: "-Dpw=" } }), /is empty after/);
  assert.match(startError({ file, environment: { KAFKA_OPTS: "-Dpw=${PW}" } }), /a placeholder/);
  for (const password of [...PLACEHOLDERS, "${PW:-hunter2}", "${file:/a:b}"]) {
    const message = startError({ file: fileWith(password) });
    assert.match(message, /^Cannot start with \/jaas.conf: user_admin /);
    assert.not.match(message, "hunter2");
  }
});

test("a node rejects placeholders in its keys, unless it is told to accept them", () => {
  for (const password of PLACEHOLDERS) {
    const entry = `${KEY}=${PLAIN} user_admin="${password}";`;
    assert.match(startError({ overrides: [entry] }), `${KEY}: user_admin contains a placeholder`);
    assert.equal(start({ overrides: [entry, `${ALLOW}=true`] }).passwords, { admin: password });
    const overrides = [`${KEY}=${PLAIN};`, `delegation.token.secret.key=${password}`];
    assert.match(startError({ overrides }), "secret.key: its value contains a placeholder");
  }
});

test("the default of a shell variable is rejected, and not quoted", () => {
  const message = startError({ environment: { KAFKA_SSL_KEY_PASSWORD: "${PW:-hunter2}" } });
  assert.match(message, "${PW:-…}: this variable of a shell or of Compose was not substituted");
  assert.not.match(message, "hunter2");
});

test("a node warns of PLAIN passwords that are not ASCII", () => {
  const overrides = [`${KEY}=${PLAIN} user_a="grün" user_b="green";`];
  const { credentialWarnings: warnings } = start({ overrides });
  assert.is(warnings.length, 1);
  assert.match(warnings[0] ?? "", /^The PLAIN password of a on listener OUT has non-ASCII/);
  assert.not.match(warnings[0] ?? "", "grün");
});

test("a client substitutes Java properties in its file, and rejects placeholders", async () => {
  const entry = `${PLAIN} username="a" password="\${pw}";`;
  const passwordOf = (more: Record<string, string>, options = "") =>
    readClientSecurity({
      properties: new Map(
        Object.entries({ "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN", ...more }),
      ),
      environment: { KAFKA_OPTS: `-Djava.security.auth.login.config=/j ${options}` },
      readJaasFile: () => Promise.resolve(`KafkaClient { ${entry} };`),
    }).then(
      ({ sasl }) => (sasl !== undefined && "password" in sasl ? sasl.password : ""),
      (error: Error) => error.message,
    );
  assert.is(await passwordOf({}, "-Dpw=real"), "real");
  assert.match(await passwordOf({}), /Java property pw, which is not set/);
  assert.match(await passwordOf({}, "-Dpw=$PW"), /password contains a placeholder/);
  const inline = { "sasl.jaas.config": entry };
  assert.match(await passwordOf(inline, "-Dpw=real"), /password contains a placeholder/);
  assert.is(await passwordOf({ ...inline, [ALLOW]: "true" }), "${pw}");
});

test.run();
