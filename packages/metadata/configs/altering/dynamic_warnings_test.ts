// Dynamic configs that are stored but not in effect.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { configOf, type ResolvedConfig } from "../resolved_config.ts";
import { dynamicConfigWarnings } from "./dynamic_warnings.ts";

const test = suite("configs/dynamic_warnings");

const JAAS = "listener.name.mtls.gssapi.sasl.jaas.config";

function stored(values: Record<string, string>): ResolvedConfig {
  const broker = new Map(Object.entries(values));
  return configOf({ listeners: "MTLS://:9092" }).withDynamic({ cluster: new Map(), broker });
}

test("a changed or deleted SASL config needs a restart, except at startup", () => {
  const config = stored({ [JAAS]: "hush", "message.max.bytes": "1000" });
  const effect = "the old value stays in effect until this node restarts";
  const warning = `Dynamic config ${JAAS} has changed, but ${effect}`;
  assert.equal(dynamicConfigWarnings(stored({}), config), [warning]);
  assert.equal(dynamicConfigWarnings(config, stored({})), [warning]);
  assert.equal(dynamicConfigWarnings(undefined, config), []);
  const plain = stored({ [JAAS.replace("gssapi", "plain")]: "hush" });
  assert.equal(dynamicConfigWarnings(stored({}), plain), []);
});

test("a key without effect is logged when it is set and at startup", () => {
  const cases = [
    ["listener.name.mtls.ssl.keystore.locaton", /mean listener.name.mtls.ssl.keystore.location\?/],
    ["listener.name.mtsl.max.connections", /no listener mtsl; did you mean mtls\?/],
    ["listeners", /only the static configuration/],
    ["hunter2", /^Dynamic config \[hidden\] has no effect/],
  ] as const;
  for (const [name, expected] of cases) {
    const config = stored({ [name]: "1" });
    assert.match(dynamicConfigWarnings(undefined, config).join(), expected);
    assert.match(dynamicConfigWarnings(stored({}), config).join(), expected);
    assert.equal(dynamicConfigWarnings(config, stored({ [name]: "1" })), []);
    assert.equal(dynamicConfigWarnings(config, stored({})), []);
  }
});

test("an invalid policy that another release has stored is logged and ignored", () => {
  const key = "odradek.topic.policies";
  const [valid, invalid] = [stored({ [key]: "a:deletion=deny" }), stored({ [key]: "a:deletion" })];
  assert.match(dynamicConfigWarnings(undefined, invalid).join(), /no effect.*PATTERN:RULE=ALLOWED/);
  assert.equal(invalid.value(key), []);
  assert.equal(dynamicConfigWarnings(invalid, valid), []);
  assert.equal(dynamicConfigWarnings(invalid, stored({})), []);
});

test.run();
