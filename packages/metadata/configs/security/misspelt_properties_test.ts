// Which client properties count as misspelt.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { misquotedProperties, misspeltProperties } from "./misspelt_properties.ts";

const test = suite("misspelt properties");

test("misspeltProperties names the property that was meant", () => {
  const meant = {
    "ssl.truststore.locaton": "ssl.truststore.location",
    "sasl.mecanism": "sasl.mechanism",
    "securty.protocol": "security.protocol",
  };
  for (const [name, known] of Object.entries(meant)) {
    const line = `Unknown property ${name} has no effect; did you mean ${known}?`;
    assert.equal(misspeltProperties([name]), [line]);
  }
});

test("misspeltProperties is silent about what clients of Kafka know", () => {
  const known = [
    "bootstrap.servers",
    "client.id",
    "key.deserializer",
    "max.poll.records",
    "sasl.jaas.config",
    "sasl.kerberos.service.name",
    "sasl.mechanism",
    "security.protocol",
    "ssl.truststore.certificates",
    "ssl.truststore.location",
  ];
  assert.equal(misspeltProperties(known), []);
});

test("misquotedProperties finds quotation marks that would become part of a password", () => {
  const warningsOf = (name: string, text: string) => misquotedProperties(new Map([[name, text]]));
  assert.match(warningsOf("ssl.key.password", '"a"').join(), /^Property ssl\.key\.password is in/);
  assert.equal(warningsOf("sasl.jaas.config", 'M required password="a=“b”";'), []);
  assert.equal(warningsOf("client.id", '"a"'), []);
});

test.run();
