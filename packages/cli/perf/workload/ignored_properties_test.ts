// Which client properties perf workload reports as ignored, and what it keeps secret.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ignoredPropertyWarnings } from "./ignored_properties.ts";

const test = suite("perf/workload/ignored_properties");

const warningsOf = (properties: Record<string, string>) =>
  ignoredPropertyWarnings(new Map(Object.entries(properties)));

test("properties that apply, or that the connection reports, cause no warning", () => {
  const warnings = warningsOf({
    "acks": "all",
    "enable.idempotence": "true",
    "security.protocol": "sasl_ssl",
    "securty.protocol": "SSL",
    "ssl.truststore.location": "ca.pem",
    "sasl.mechanism": "PLAIN",
    "config.providers": "env",
    "odradek.allow.placeholder.credentials": "true",
  });
  assert.equal(warnings, []);
});

test("a property that depends on another names it", () => {
  const [tls = "", sasl = "", idempotence = ""] = warningsOf({
    "ssl.truststore.location": "ca.pem",
    "sasl.mechanism": "PLAIN",
    "enable.idempotence": "true",
    "acks": "1",
  });
  assert.match(tls, "ssl.truststore.location: security.protocol is not SSL");
  assert.match(sasl, "sasl.mechanism: security.protocol is not SASL_");
  assert.match(idempotence, "enable.idempotence: acks must be all");
});

test("unsupported and misspelled properties share one warning", () => {
  const warnings = warningsOf({ "group.id": "g", "ackz": "1", "Batch_Size": "1", "token": "t" });
  assert.is(warnings.length, 1);
  assert.match(warnings.join(), "ignoring group.id, ackz, Batch_Size, 1 unrecognized entry: ");
});

test("stray lines, which may be secrets, are only counted", () => {
  const warnings = warningsOf({ MIIEvQIBADANBg: "=", my: "passphrase", "my.password": "" });
  assert.is(warnings.length, 1);
  assert.match(warnings.join(), "ignoring 3 unrecognized entries");
  assert.not.match(warnings.join(), /MIIE|my|pass/);
});

test.run();
