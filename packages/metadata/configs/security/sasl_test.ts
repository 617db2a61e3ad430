// Which logins a configuration gives a listener, and why it is refused.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { KERBEROS_MODULE } from "./kerberos/login_module.ts";
import { NAME_RULES as RULES } from "./kerberos/name_rules.ts";
import { configOf, type ResolvedConfig } from "../resolved_config.ts";
import { checkLogins, type ListenerLogins, problemOfLogin, readLogins } from "./sasl.ts";

const test = suite("configs/security/sasl");

const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule";
const SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule";

const OAUTH = "org.apache.kafka.common.security.oauthbearer";
const KEYS = "https://id.example/keys";

interface Given {
  readonly [key: string]: string;
}

function read(given: Given, file?: string): ListenerLogins | undefined {
  const config: ResolvedConfig = configOf(given);
  const jaasFile = file === undefined ? undefined : { path: "/etc/jaas.conf", text: file };
  return readLogins(
    { config, jaasFile, allowedUrls: [KEYS] },
    { name: "OUT", securityProtocol: "SASL_PLAINTEXT" },
  );
}

function refusal(given: Given, file?: string): string {
  try {
    read(given, file);
  } catch (error) {
    assert.instance(error, Fault);
    return (error as Fault).message;
  }
  return "it was taken";
}

test("readLogins reads the entry of the listener and the mechanism", () => {
  const entry = `${PLAIN} required username="n" password="p" user_a="x" user_="y";`;
  const logins = read({
    "sasl.enabled.mechanisms": "SCRAM-SHA-512",
    "listener.name.out.sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
    "listener.name.out.plain.sasl.jaas.config": entry,
    "listener.name.out.scram-sha-256.sasl.jaas.config": `${SCRAM} required;`,
    "connections.max.reauth.ms": "1",
    "listener.name.out.connections.max.reauth.ms": "2",
    "listener.name.out.plain.connections.max.reauth.ms": "3",
  });
  const shown = logins?.mechanisms.map((one) => [one.name, [...one.passwords], one.sessionMsMax]);
  assert.equal(shown, [
    [
      "PLAIN",
      [
        ["a", "x"],
        ["", "y"],
      ],
      3,
    ],
    ["SCRAM-SHA-256", [], 2],
  ]);
  assert.is(logins?.failureDelayMs, 100);
});

test("readLogins falls back to the file: its section for the listener, then KafkaServer", () => {
  const names = { "sasl.enabled.mechanisms": "PLAIN" };
  const general = `KafkaServer { ${SCRAM} required; ${PLAIN} required user_a="x"; };`;
  const own = `${general} out.KafkaServer { ${PLAIN} required user_b="y"; };`;
  const users = (file: string): string[] => [
    ...(read(names, file)?.mechanisms[0]?.passwords.keys() ?? []),
  ];
  assert.equal(users(general), ["a"]);
  assert.equal(users(own), ["b"]);
  assert.match(
    refusal(names, "KafkaServer {"),
    /start with \/etc\/jaas\.conf: line 1, column 14: expected a login module/,
  );
});

test("a section needs only the modules that its listener uses", () => {
  const shown = (mechanisms: string, section: string) =>
    read({ "sasl.enabled.mechanisms": mechanisms }, `KafkaServer { ${section} };`)?.mechanisms.map(
      ({ name, passwords }) => `${name} ${[...passwords]}`.trim(),
    );
  const all = "GSSAPI,OAUTHBEARER,PLAIN,SCRAM-SHA-512";
  assert.equal(shown(all, `${SCRAM} required;`), ["PLAIN", "SCRAM-SHA-512"]);
  const two = `${PLAIN} required user_a="x"; ${PLAIN} required user_a="y" user_b="z";`;
  assert.equal(shown("PLAIN", two), ["PLAIN a,x,b,z"]);
  assert.throws(() => shown("GSSAPI", two), /enables GSSAPI and has no JAAS entry/);
});

test("readLogins refuses a listener to which no client could log in, and names the key", () => {
  const key = "listener.name.out.plain.sasl.jaas.config";
  const plain = { "sasl.enabled.mechanisms": "PLAIN" };
  const kerberos = (options: string): Given => ({
    "listener.name.out.gssapi.sasl.jaas.config": `${KERBEROS_MODULE} required ${options};`,
  });
  const table: [given: Given, why: RegExp][] = [
    [{ "sasl.enabled.mechanisms": "" }, /enabled\.mechanisms.*listener OUT needs a SASL mechanism/],
    [{}, /OUT enables GSSAPI and has no JAAS entry.*Without Kerberos, set sasl\.enabled/],
    [kerberos("useTicketCache=true"), /gssapi\.sasl\.jaas\.config: the entry has no keyTab/],
    [kerberos('keyTab="k" principal="p"'), /has no useKeyTab=true/],
    [
      { ...kerberos('useKeyTab=true keyTab="k" principal="p"'), [RULES]: "x" },
      /rules: "x" is neith/,
    ],
    [{ "sasl.enabled.mechanisms": "plain" }, /"plain" is not a SASL mechanism/],
    [plain, /listener\.name\.out\.plain\.sasl\.jaas\.config: listener OUT enables PLAIN/],
    [{ ...plain, "sasl.jaas.config": `${PLAIN} required;` }, /has no JAAS entry for it/],
    [{ ...plain, [key]: `${PLAIN} required password="secret"` }, /an option or the ;/],
    [{ ...plain, [key]: `${SCRAM} required;` }, /login module of PLAIN is org.*PlainLoginModule/],
  ];
  for (const [given, why] of table) {
    assert.match(refusal(given), why);
    assert.not.match(refusal(given), /secret/);
  }
});

const PREFIX = "listener.name.out.oauthbearer";
const HANDLER = `${PREFIX}.sasl.server.callback.handler.class`;
const BEARER: Given = {
  "sasl.enabled.mechanisms": "OAUTHBEARER",
  [`${PREFIX}.sasl.jaas.config`]: `${OAUTH}.OAuthBearerLoginModule required;`,
};
const SIGNED: Given = {
  ...BEARER,
  [HANDLER]: `${OAUTH}.OAuthBearerValidatorCallbackHandler`,
  "sasl.oauthbearer.jwks.endpoint.url": KEYS,
  [`${PREFIX}.sasl.oauthbearer.expected.audience`]: "kafka,other",
  "listener.name.out.sasl.oauthbearer.expected.issuer": "https://id.example",
};

test("readLogins reads which tokens of a provider count", () => {
  assert.equal(read(SIGNED)?.mechanisms[0]?.tokens, {
    kind: "signed",
    keysUrl: KEYS,
    refreshMs: 3_600_000,
    retryMs: 100,
    retryMsMax: 10_000,
    audiences: ["kafka", "other"],
    issuer: "https://id.example",
    clockSkewMs: 30_000,
    subjectClaim: "sub",
    scopeClaim: "scope",
  });
});

test("checkLogins accepts unsecured tokens only on request", () => {
  const listeners = [
    { name: "OUT", protocol: "SASL_SSL" },
    { name: "IN", protocol: "PLAINTEXT" },
  ];
  const warnings = (given: Given): string[] =>
    checkLogins({ config: configOf(given), jaasFile: undefined, allowedUrls: [KEYS] }, listeners);
  const withOptions = (options: string): Given => ({
    ...BEARER,
    [`${PREFIX}.sasl.jaas.config`]: `${OAUTH}.OAuthBearerLoginModule required ${options};`,
  });
  const forTests = withOptions('unsecuredLoginStringClaim_sub="a"');
  const unsecured = `${OAUTH}.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler`;
  assert.equal(warnings(forTests), []);
  assert.equal(warnings({ ...BEARER, [HANDLER]: unsecured }), []);
  assert.equal(warnings(SIGNED), []);
  const without = (key: string): Given =>
    Object.fromEntries(Object.entries(SIGNED).filter(([name]) => name !== key));
  const table: [given: Given, why: RegExp][] = [
    [BEARER, /handler\.class: without it, any client can authenticate under any name/],
    [withOptions('unsecuredLoginStringClaim_sub="a" oauth.jwks.endpoint.uri="x"'), /any name/],
    [{ ...forTests, "sasl.oauthbearer.expected.issuer": "x" }, /although .*issuer is set/],
    [{ ...forTests, "sasl.oauthbearer.expected.audience": "x" }, /although .*audience is set/],
    [without(HANDLER), /handler\.class: without it, unsigned tokens are accepted/],
    [without("sasl.oauthbearer.jwks.endpoint.url"), /jwks\.endpoint\.url: it must be the .* URL/],
    [without(`${PREFIX}.sasl.oauthbearer.expected.audience`), /expected\.audience: set it to the/],
    [without("listener.name.out.sasl.oauthbearer.expected.issuer"), /expected\.issuer: set it to/],
    [{ ...SIGNED, "sasl.oauthbearer.jwks.endpoint.url": `${KEYS}/2` }, /is not allowed; add -Dorg/],
    [{ ...SIGNED, [HANDLER]: "org.example.Own" }, /Java classes cannot be loaded; use org/],
    [{ ...SIGNED, "sasl.server.callback.handler.class": "x" }, /it has no effect; set listener/],
  ];
  for (const [given, why] of table) assert.match(refusal(given), why);
});

test("problemOfLogin refuses what would keep a node from starting", () => {
  const jaas = "listener.name.out.plain.sasl.jaas.config";
  assert.is(problemOfLogin(jaas, `${PLAIN} required user_a="secret";`), undefined);
  assert.match(
    problemOfLogin(jaas, `${PLAIN} required user_a="secret"`) ?? "",
    /: expected an option or the/,
  );
  const mechanisms = "listener.name.out.sasl.enabled.mechanisms";
  assert.is(problemOfLogin(mechanisms, "PLAIN,OAUTHBEARER"), undefined);
  assert.match(problemOfLogin(mechanisms, "NTLM") ?? "", /^"NTLM" is not a SASL mechanism/);
  assert.match(problemOfLogin(RULES, "DEFAULT, x") ?? "", /^"x" is neither/);
  assert.is(problemOfLogin("num.partitions", "x"), undefined);
});

test("readLogins asks nothing of listeners without SASL", () => {
  const listener = { name: "IN", securityProtocol: "SSL" };
  const sources = { config: configOf({}), jaasFile: undefined, allowedUrls: [] };
  assert.is(readLogins(sources, listener), undefined);
});

test("only SCRAM can use a section without its login module, and gets no users from it", () => {
  const file = `KafkaServer { ${PLAIN} required user_a="x"; };`;
  const logins = read({ "sasl.enabled.mechanisms": "SCRAM-SHA-256" }, file);
  assert.is(logins?.mechanisms[0]?.passwords.size, 0);
  assert.match(refusal({ "sasl.enabled.mechanisms": "OAUTHBEARER" }, file), "no JAAS entry");
});

test.run();
