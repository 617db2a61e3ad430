// Security settings with which a node starts, but not as its operator meant.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readNodeConfig } from "../node_config.ts";
import { securityNearMisses } from "./near_misses.ts";

const test = suite("security/near_misses");

const NODE = `process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=localhost:9093
listeners=IN://localhost:9092,CONTROLLER://localhost:9093
listener.security.protocol.map=IN:PLAINTEXT,CONTROLLER:PLAINTEXT,OTHER:SASL_SSL
inter.broker.listener.name=IN
controller.listener.names=CONTROLLER
`;
const ACLS = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
const OPEN = "allow.everyone.if.no.acl.found=true";
const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required";
const SASL = `listener.security.protocol.map=IN:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
sasl.enabled.mechanisms=PLAIN`;
const plain = (options: string): string =>
  `${SASL}\nlistener.name.in.plain.sasl.jaas.config=${PLAIN} ${options};`;
const USERS = plain('user_a="hush"');

function read(settings: readonly string[]) {
  const properties = NODE + settings.join("\n");
  return readNodeConfig({ properties, environment: {}, overrides: [] });
}

const NEAR_MISSES: readonly (readonly [settings: string[], warning: RegExp])[] = [
  [[ACLS, "super.users=User:hush,User:b"], /^super\.users \(.*line 9\).*entry 1 .*semicolons/],
  [[ACLS, "super.users=User:a;User:hush User:b"], /entry 2 .*semicolons/],
  [[ACLS, "super.users=User:hush,b"], /semicolons/],
  [[ACLS, "super.users=user:hush"], /does not begin with User:/],
  [[ACLS, 'super.users="User:hush"'], /quotation marks/],
  [[ACLS, "super.users=User:“hush”"], /quotation marks/],
  [[ACLS, "super.users=User: hush"], /space after User:/],
  [[ACLS, "super.users=User:"], /no name/],
  [[ACLS, "super.users=User:hush # the admin"], /comment/],
  [[ACLS, "super.users=User:CN=hush, O=b"], /has spaces/],
  [[ACLS, "super.users=User:CN = hush"], /has spaces/],
  [[ACLS, "super.users=User:cn=hush"], /lower-case/],
  [[ACLS, "super.users=User:anonymous"], /User:ANONYMOUS/],
  [[ACLS, "super.users=User:*"], /wildcard only in ACLs/],
  [[ACLS, "super.users=User:hush-*"], /no prefix matching/],
  [["super.users=User:hush"], /has all permissions; set authorizer\.class\.name/],
  [[ACLS, "listener.name.in.super.users=User:hush"], /write super\.users$/],
  [[USERS, `sasl.jaas.config=${PLAIN};`], /write listener\.name\.<listener>\.plain\.sasl/],
  [[USERS, `listener.name.in.sasl.jaas.config=${PLAIN};`], /write listener\.name\.in\.plain\./],
  [[USERS, "listener.name.in.PLAIN.connections.max.reauth.ms=1"], /mechanism in lower case/],
  [[USERS, `listener.name.in.scram-sha512.sasl.jaas.config=${SCRAM};`], /listener is PLAIN$/],
  [[`listener.name.in.plain.sasl.jaas.config=${PLAIN};`], /IN is PLAINTEXT, without SASL/],
  [["listener.name.in.ssl.client.auth=required"], /IN is PLAINTEXT, without SSL/],
  [["ssl.client.auth=required"], /no listener uses SSL/],
  [["sasl.enabled.mechanisms=PLAIN"], /no listener uses SASL/],
  [['ssl.keystore.password="hush"'], /is in quotation marks/],
  [[plain('username="a" password="hush"')], /PLAIN on listener IN has no users/],
  [[plain('user_a="hush" User_b="hush"')], /looks like a user/],
  [
    [
      SASL,
      "sasl.enabled.mechanisms=SCRAM-SHA-512",
      `listener.name.in.scram-sha-512.sasl.jaas.config=${SCRAM} user_a="hush";`,
    ],
    /SCRAM ignores/,
  ],
];

test("securityNearMisses warns once of each near miss, without its value", () => {
  for (const [settings, warning] of NEAR_MISSES) {
    const warnings = securityNearMisses(read(settings).node);
    assert.is(warnings.length, 1, `${settings.at(-1)}: ${warnings}`);
    assert.match(warnings.join(), warning);
    assert.not.match(warnings.join(), "hush");
  }
});

test("securityNearMisses is silent about settings that work", () => {
  const names =
    "User:o'neil;User:CN=Jo Doe,O=Shop\\\\, Inc.;User:ANONYMOUS;User:a@b.org;User:jürgen";
  const fine = [
    [],
    [ACLS, `super.users=${names}`, "delegation.token.secret.key=hush"],
    [OPEN, "super.users=", "ssl.client.auth=none"],
    [plain('user_a="it’s"')],
    ["listener.name.other.ssl.client.auth=required"],
    [`listener.name.other.plain.sasl.jaas.config=${PLAIN};`],
  ];
  for (const settings of fine) assert.equal(securityNearMisses(read(settings).node), []);
});

test("a misspelt key of a listener gets a suggestion", () => {
  const { warnings } = read(["listener.name.in.ssl.truststore.locaton=/a"]);
  assert.match(warnings.join(), "did you mean listener.name.in.ssl.truststore.location?");
  const { warnings: ofMechanism } = read(["listener.name.in.plain.sasl.jass.config=a"]);
  assert.match(ofMechanism.join(), "did you mean listener.name.in.plain.sasl.jaas.config?");
});

test("a warning shows a boolean that DescribeConfigs hides", () => {
  assert.match(read([ACLS, OPEN]).warnings.join(), 'allow.everyone.if.no.acl.found="true"');
});

test("a mapping rule that names a missing group gets a warning", () => {
  const warningsOf = (replacement: string): string[] =>
    securityNearMisses(read([`ssl.principal.mapping.rules=DEFAULT,RULE:(a)/${replacement}/`]).node);
  assert.match(warningsOf("$2").join(), "the replacement of rule 2 names a group");
  for (const fine of ["$1", "$12", "$0", "\\\\$2"]) assert.equal(warningsOf(fine), []);
});

test("the log hides a password that is alone on a line", () => {
  const { warnings } = read(["hunter2", "my.pass.word", "s3cr3t!Pw"]);
  assert.not.match(warnings.join(), /hunter2|my\.pass|s3cr3t/);
  assert.match(warnings.join(), "end the line before it with a backslash");
});

test.run();
