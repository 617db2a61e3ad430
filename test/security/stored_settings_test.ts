// A node restarts with dynamic security configs that it cannot use. It must start, and must not
// fall back to its static settings.

import { CONFIG_RESOURCE } from "@odradek/metadata";
import { SaslHandshake } from "@odradek/protocol/messages/sasl_handshake";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { House } from "../simulation/node/house.ts";
import { Client } from "./access/client.ts";

const test = suite("unusable dynamic SASL configs");

const PORT = 9094;
const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required;";
const JAAS_KEY = "listener.name.out.plain.sasl.jaas.config";
const MECHANISMS_KEY = "listener.name.out.sasl.enabled.mechanisms";
const SETTINGS = {
  "listeners": `PLAINTEXT://node-1:9092,OUT://node-1:${PORT},CONTROLLER://node-1:9093`,
  "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,OUT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
  "inter.broker.listener.name": "PLAINTEXT",
  "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512",
  [JAAS_KEY]: `${PLAIN} user_removed="removed";`,
  "listener.name.out.scram-sha-512.sasl.jaas.config": SCRAM,
};

/** The mechanisms that the listener offers after a restart with this stored value. */
async function offeredWith(name: string, value: string, settings = {}): Promise<string[]> {
  const house = new House({ settings: { ...SETTINGS, ...settings } });
  const { controller } = await house.start();
  const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName: "1" };
  const records = [{ type: "ConfigRecord", ...resource, name, value } as const];
  await house.within(
    10_000,
    controller.decide(() => ({ records, reply: undefined })),
  );
  await house.stop();
  await house.start();
  const client = await Client.connect({ house, port: PORT });
  const { mechanisms } = await client.ask(SaslHandshake, 1, { mechanism: "PLAIN" });
  await house.stop();
  return [...mechanisms];
}

const REFERENCE = `$\{file:/gone:key}`;
const CASES: readonly [what: string, name: string, value: string, offered: string[]][] = [
  ["a valid entry", JAAS_KEY, `${PLAIN} user_a="a";`, ["PLAIN", "SCRAM-SHA-512"]],
  ["an entry with an unresolved reference", JAAS_KEY, REFERENCE, ["SCRAM-SHA-512"]],
  ["a malformed entry", JAAS_KEY, `${PLAIN} user_a=`, ["SCRAM-SHA-512"]],
  ["an entry of another login module", JAAS_KEY, SCRAM, ["SCRAM-SHA-512"]],
  ["a mechanism without an entry", MECHANISMS_KEY, "GSSAPI,SCRAM-SHA-512", ["SCRAM-SHA-512"]],
  ["a mechanism without an entry", MECHANISMS_KEY, "SCRAM-SHA-256", []],
  ["no mechanism", MECHANISMS_KEY, "", []],
  ["mechanisms with an unresolved reference", "sasl.enabled.mechanisms", REFERENCE, []],
];

for (const [what, name, value, offered] of CASES) {
  test(`with ${what} the listener offers ${offered.join(" and ") || "nothing"}`, async () => {
    assert.equal(await offeredWith(name, value), offered);
  });
}

test("odradek.ignore.dynamic.configs restores the static entry", async () => {
  const ignoring = { "odradek.ignore.dynamic.configs": JAAS_KEY };
  assert.equal(await offeredWith(JAAS_KEY, REFERENCE, ignoring), ["PLAIN", "SCRAM-SHA-512"]);
});

test.run();
