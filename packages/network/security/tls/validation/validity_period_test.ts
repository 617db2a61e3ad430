// Warnings about validity periods, from truststores as operators have them.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { pemOf } from "../../../testing/tls_files.ts";
import { periodWarnings } from "./validity_period.ts";

const test = suite("tls/validity_period");

test("periodWarnings ignores damaged and unrelated entries of the truststore", () => {
  const damaged = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
  const material = {
    certificates: pemOf("old"),
    trusted: pemOf("both_cas") + pemOf("expired") + damaged,
    protocols: [],
    ciphers: [],
    clientAuth: "none" as const,
  };
  assert.equal(periodWarnings(material, Date.UTC(2119, 11, 31)), [
    'the certificate "CN=node" expires on 2120-01-01T00:00:00Z',
    'the certificate "CN=old_ca" expires on 2120-01-01T00:00:00Z',
  ]);
});

test.run();
