// The SCRAM client and server together, for user names that need more than ASCII.

import { seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { scramExchange } from "../client/scram.ts";
import { saltedPassword, scramKeys } from "../scram.ts";
import { ScramExchange } from "./scram_exchange.ts";

const test = suite("scram_exchange");

const MECHANISM = "SCRAM-SHA-256";
const SALTING = { salt: Buffer.from("salt"), iterations: 4096 };

/** Returns the authenticated user, or how the exchange ended. */
async function authenticate(username: string, stored: string): Promise<string> {
  const keys = scramKeys(MECHANISM, saltedPassword(MECHANISM, "secret", SALTING));
  const find = (_: string, name: string) =>
    name === stored ? { credential: { ...SALTING, ...keys } } : undefined;
  const server = new ScramExchange(MECHANISM, { find, inventing: "cluster" }, seededRandom(1));
  const user = { username, password: async () => "secret", isToken: false };
  const client = scramExchange(MECHANISM, user, seededRandom(2));
  let challenge: Uint8Array = new Uint8Array(0);
  for (;;) {
    const step = server.step((await client.step(challenge)) ?? new Uint8Array(0));
    if (step.kind !== "challenge") return step.kind === "done" ? step.user : step.kind;
    challenge = step.token;
  }
}

test("ScramExchange authenticates any user name that can be stored", async () => {
  for (const name of ["jürgen", "佐藤", "a,🙂=b"]) assert.is(await authenticate(name, name), name);
});

test("ScramExchange compares user names exactly, as ACLs do", async () => {
  assert.is(await authenticate("jürgen".normalize("NFD"), "jürgen"), "failed");
});

test.run();
