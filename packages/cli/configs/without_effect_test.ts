// What `configs --alter` reports about keys that a broker stores but does not apply.

import type { Admin, ConfigResource } from "@odradek/client";
import { configOf, describeBroker } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
import { type ChangedKeys, warnWithoutEffect } from "./without_effect.ts";

const test = suite("configs/without_effect");

const BROKER: ConfigResource = { type: "broker", name: "1" };
const JAAS = "listener.name.mtls.plain.sasl.jaas.config";

async function warningsOf(changed: ChangedKeys): Promise<string> {
  const all = describeBroker(configOf({ listeners: "MTLS://:9092" }));
  const describeConfigs = (_: unknown, { keys }: { readonly keys: readonly string[] }) =>
    Promise.resolve(new Map([[BROKER, all.filter(({ name }) => keys.includes(name))]]));
  const terminal = new MemoryTerminal();
  const admin = { describeConfigs } as unknown as Admin;
  await warnWithoutEffect({ admin, terminal }, BROKER, changed);
  return terminal.remarks.join("\n");
}

test("a SASL config that is set or deleted needs a restart, except PLAIN's users", async () => {
  assert.is(await warningsOf({ set: [JAAS] }), "");
  for (const key of [JAAS.replace(".plain.", ".gssapi."), "sasl.enabled.mechanisms"]) {
    const expected = `Not in effect yet: broker 1 uses the old ${key} until you restart it`;
    assert.match(await warningsOf({ set: [key] }), expected);
    assert.match(await warningsOf({ set: [], deleted: [key] }), expected);
  }
});

test("a misspelt or ignored key is reported when it is set", async () => {
  const cases = [
    ["listener.name.mtls.ssl.keystore.pasword", "mean listener.name.mtls.ssl.keystore.password?"],
    ["listener.name.mtsl.plain.sasl.jaas.config", "no listener mtsl; did you mean mtls?"],
    ["listeners", "only the static configuration can set it"],
  ] as const;
  for (const [key, expected] of cases) {
    assert.match(await warningsOf({ set: [key] }), expected);
    assert.is(await warningsOf({ set: [], deleted: [key] }), "");
  }
  const set = ["message.max.bytes", "listener.name.mtls.ssl.keystore.location"];
  assert.is(await warningsOf({ set }), "");
});

test.run();
