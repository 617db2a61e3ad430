// Which keys of a dynamic configuration may use references, and what happens to stored ones.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { checkNewBrokerValues } from "../altering/new_values.ts";
import { configOf } from "../resolved_config.ts";
import { REFERENCES_IN_ALL_KEYS, storedReferenceWarnings } from "./dynamic_references.ts";

const test = suite("configs/sources/dynamic references");

const REFERENCE = "${file:/a:b}";
const CIPHERS = "listener.name.out.ssl.cipher.suites";
const PASSWORD = "listener.name.out.ssl.key.password";
const STRICT = configOf({});
const LENIENT = configOf({ [REFERENCES_IN_ALL_KEYS]: "true" });

test("checkNewBrokerValues accepts references only in password keys, or with the override", () => {
  for (const name of [CIPHERS, "log.retention.ms", "log.cleanup.policy"]) {
    const values = [{ name, value: `a,${REFERENCE}` }];
    assert.throws(() => checkNewBrokerValues(values, STRICT), /only in keys of type password/);
    checkNewBrokerValues(values, LENIENT);
  }
  checkNewBrokerValues([{ name: PASSWORD, value: REFERENCE }], STRICT);
  checkNewBrokerValues([{ name: "plugin.password", value: REFERENCE }], STRICT);
  checkNewBrokerValues([{ name: CIPHERS, value: null }], STRICT);
});

test("checkNewBrokerValues rejects placeholders in credentials", () => {
  for (const values of [
    [{ name: PASSWORD, value: "${PW}" }],
    [{ name: "listener.name.out.plain.sasl.jaas.config", value: 'a.B required user_a="${PW}";' }],
  ]) {
    assert.throws(() => checkNewBrokerValues(values, STRICT), /contains a placeholder/);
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
    const { source, value } = STRICT.withDynamic(dynamic).read(name);
    assert.equal(source === "broker" ? value : undefined, expected, name);
    assert.is(LENIENT.withDynamic(dynamic).read(name).source, "broker", name);
    const warnings = storedReferenceWarnings(STRICT.withDynamic(dynamic));
    assert.is(warnings.join().includes(`${name} is not used`), expected === undefined, name);
    assert.equal(storedReferenceWarnings(LENIENT.withDynamic(dynamic)), []);
  }
});

test.run();
