// Which keys of a dynamic configuration may use references, and what happens to stored ones.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { checkNewBrokerValues } from "../altering/new_values.ts";
import { configOf } from "../resolved_config.ts";
import { storedReferenceWarnings } from "./dynamic_references.ts";

const test = suite("configs/sources/dynamic references");

const REFERENCE = "${file:/a:b}";
const CIPHERS = "listener.name.out.ssl.cipher.suites";
const PASSWORD = "listener.name.out.ssl.key.password";
const CONFIG = configOf({});

test("checkNewBrokerValues accepts references only in password keys", () => {
  for (const name of [CIPHERS, "log.retention.ms", "log.cleanup.policy"]) {
    const values = [{ name, value: `a,${REFERENCE}` }];
    assert.throws(() => checkNewBrokerValues(values, CONFIG), /only in keys of type password/);
  }
  checkNewBrokerValues([{ name: PASSWORD, value: REFERENCE }], CONFIG);
  checkNewBrokerValues([{ name: "plugin.password", value: REFERENCE }], CONFIG);
  checkNewBrokerValues([{ name: CIPHERS, value: null }], CONFIG);
});

test("checkNewBrokerValues rejects placeholders in credentials", () => {
  for (const values of [
    [{ name: PASSWORD, value: "${PW}" }],
    [{ name: "listener.name.out.plain.sasl.jaas.config", value: 'a.B required user_a="${PW}";' }],
  ]) {
    assert.throws(() => checkNewBrokerValues(values, CONFIG), /contains a placeholder/);
  }
});

test("a stored reference is resolved unless the key takes any string", () => {
  const cases = [
    [PASSWORD, "hunter2", "hunter2"],
    ["log.retention.ms", "-1", -1],
    ["log.cleanup.policy", "compact", ["compact"]],
    [CIPHERS, "hunter2", undefined],
    ["listener.name.out.ssl.keystore.location", "hunter2", undefined],
  ] as const;
  for (const [name, secret, expected] of cases) {
    const found = new Map([[REFERENCE, secret]]);
    const dynamic = { cluster: new Map(), broker: new Map([[name, REFERENCE]]), found };
    const { source, value } = CONFIG.withDynamic(dynamic).read(name);
    assert.equal(source === "broker" ? value : undefined, expected, name);
    const warnings = storedReferenceWarnings(CONFIG.withDynamic(dynamic));
    assert.is(warnings.join().includes(`${name} is not used`), expected === undefined, name);
  }
});

test.run();
