// Long passwords of the configuration are masked in a report, and guesses of short ones are not.

import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { jsonFile, type ReportPart, textFile } from "./report_file.ts";
import { secretsOf, withoutSecrets } from "./secrets.ts";

const test = suite("report/secrets");

const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const jaas = `${PLAIN} user_eve="apple-pie-with-ice-cream";`;
const weakJaas = `${PLAIN} user_bob="admin";`;
const overrides = [
  'ssl.keystore.password=hunter"2-and-then-some',
  `listener.name.plaintext.plain.sasl.jaas.config=${jaas}`,
  "delegation.token.secret.key=long enough and secret",
  "ssl.key.password=kafka",
  `listener.name.other.plain.sasl.jaas.config=${weakJaas}`,
  "log.retention.hours=240",
];

async function texts(...files: readonly ReportPart[]): Promise<string[]> {
  const { node } = readNodeConfig({ environment: {}, overrides });
  const all: string[] = [];
  const parts = (async function* () {
    yield* files;
  })();
  for await (const { bytes } of withoutSecrets(parts, secretsOf(node))) {
    all.push(Buffer.from(bytes).toString());
  }
  return all;
}

test("withoutSecrets hides passwords, also within entries of JAAS and in JSON", async () => {
  const command = ["odradek", "start", "--override", overrides[0]];
  assert.equal(
    await texts(
      textFile("a.log", "eve has apple-pie-with-ice-cream, for 240 hours\n"),
      jsonFile("b.json", command),
      textFile("c.txt", "long enough and secret"),
    ),
    [
      "eve has [hidden], for 240 hours\n",
      `${JSON.stringify([...command.slice(0, 3), "ssl.keystore.password=[hidden]"], null, 2)}\n`,
      "[hidden]",
    ],
  );
});

test("withoutSecrets does not confirm a guess of a short password", async () => {
  const guesses = `kafka_server_metric admin ${weakJaas}`;
  assert.equal(await texts(textFile("a.log", guesses)), [guesses]);
});

test.run();
