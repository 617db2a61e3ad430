// The TLS metrics of a listener show the worst state among its threads.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { certificateFamilies } from "./certificates.ts";

const test = suite("metrics/certificates");

test("certificateFamilies reports the earliest expiry and any failed reload", () => {
  const renewed = { expiryMs: 9000, hasReloadFailed: false };
  const families = certificateFamilies(
    new Map([
      ["SSL", [renewed, { expiryMs: 2000, hasReloadFailed: true }]],
      ["NO_KEYSTORE", [{ expiryMs: undefined, hasReloadFailed: false }]],
      ["NOT_OPEN", []],
    ]),
  );
  assert.equal(
    families.map(({ samples }) => samples.map((one) => `${one.labels?.["listener"]} ${one.value}`)),
    [["SSL 2"], ["SSL 1", "NO_KEYSTORE 0"]],
  );
});

test.run();
