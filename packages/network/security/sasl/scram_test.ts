// SCRAM against the examples of the RFCs, and its parts against each other.

import { seededRandom } from "@odradek/base";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  clientProof,
  isProof,
  randomSalt,
  saltedPassword,
  saslNameOf,
  type ScramMechanism,
  scramKeys,
  serverSignature,
  userOf,
} from "./scram.ts";

const test = suite("scram");

/** The example in RFC 7677, section 3. */
const nonce = "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");

test("clientProof and serverSignature are as in the example of RFC 7677", () => {
  const mechanism = "SCRAM-SHA-256";
  const salt = Buffer.from("W22ZaJ0SNY7soEsUEjb6gQ==", "base64");
  const salted = saltedPassword(mechanism, "pencil", { salt, iterations: 4096 });
  const first = `r=${nonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096`;
  const authMessage = `n=user,r=rOprNGfwEbeRWgbNEkqO,${first},c=biws,r=${nonce}`;
  const proof = clientProof(mechanism, salted, authMessage);
  const { storedKey, serverKey } = scramKeys(mechanism, salted);
  assert.is(base64(proof), "dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  assert.is(
    base64(serverSignature(mechanism, serverKey, authMessage)),
    "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=",
  );
  assert.ok(isProof(mechanism, storedKey, { proof, authMessage }));
});

test("isProof takes the proof of this password for this talk alone", () => {
  const salting = { salt: new Uint8Array([1, 2, 3]), iterations: 1 };
  for (const mechanism of ["SCRAM-SHA-256", "SCRAM-SHA-512"] satisfies ScramMechanism[]) {
    const salted = saltedPassword(mechanism, "right", salting);
    const { storedKey } = scramKeys(mechanism, salted);
    const proof = clientProof(mechanism, salted, "talk");
    const wrong = clientProof(mechanism, saltedPassword(mechanism, "wrong", salting), "talk");
    assert.ok(isProof(mechanism, storedKey, { proof, authMessage: "talk" }));
    assert.not(isProof(mechanism, storedKey, { proof, authMessage: "other" }));
    assert.not(isProof(mechanism, storedKey, { proof: wrong, authMessage: "talk" }));
    assert.not(isProof(mechanism, storedKey, { proof: proof.slice(1), authMessage: "talk" }));
  }
});

test("userOf reads what saslNameOf writes, and no other equals sign", async () => {
  await fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom("a", "=", ",", "2C", "3D", "ü") }), (user) => {
      const name = saslNameOf(user);
      assert.not.match(name, /,/);
      assert.is(userOf(name), user);
    }),
    { seed: 1 },
  );
  for (const name of ["a=b", "=", "a=2c", "=2"]) assert.is(userOf(name), undefined);
});

test("randomSalt makes text of 130 random bits", () => {
  const random = seededRandom(1);
  const salts = Array.from({ length: 50 }, () => Buffer.from(randomSalt(random)).toString());
  assert.is(new Set(salts).size, 50);
  assert.ok(salts.every((salt) => /^[0-9a-z]{20,26}$/.test(salt)));
});

test.run();
