// The client's end of SCRAM, and what it makes of servers that are not who they should be.

import { seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { PeerRefused } from "../../../outgoing/peer_refused.ts";
import { saltedPassword, scramKeys, serverSignature } from "../scram.ts";
import type { ClientExchange } from "./exchange.ts";
import { scramExchange } from "./scram.ts";

const test = suite("sasl/client/scram");

const MECHANISM = "SCRAM-SHA-256";
const SALT = "W22ZaJ0SNY7soEsUEjb6gQ==";
const begin = (isToken = false): ClientExchange =>
  scramExchange(
    MECHANISM,
    { username: "a=b,c", password: () => Promise.resolve("pencil"), isToken },
    seededRandom(1),
  );

async function say(exchange: ClientExchange, challenge: string): Promise<string | undefined> {
  const token = await exchange.step(new TextEncoder().encode(challenge));
  return token && new TextDecoder().decode(token);
}

async function refusal(saying: Promise<unknown>): Promise<string> {
  const error = await saying.catch((thrown: unknown) => thrown);
  assert.ok(error instanceof PeerRefused, String(error));
  assert.is(error.error, "SASL_AUTHENTICATION_FAILED");
  return error.message;
}

/** The first message, and the nonce in it. */
async function first(exchange: ClientExchange): Promise<readonly [text: string, nonce: string]> {
  const text = (await say(exchange, "")) ?? "";
  return [text, /r=([^,]+)/.exec(text)?.[1] ?? ""];
}

test("the client proves that it knows the password, and wants the same of the server", async () => {
  const exchange = begin();
  const [text, nonce] = await first(exchange);
  assert.is(text, `n,,n=a=3Db=2Cc,r=${nonce}`);
  const challenge = `r=${nonce}more,s=${SALT},i=4096`;
  const final = (await say(exchange, challenge)) ?? "";
  assert.match(final, /^c=biws,r=.*more,p=[A-Za-z0-9+/]+=$/);
  const salting = { salt: Buffer.from(SALT, "base64"), iterations: 4096 };
  const { serverKey } = scramKeys(MECHANISM, saltedPassword(MECHANISM, "pencil", salting));
  const talk = `${text.slice(3)},${challenge},${final.slice(0, final.indexOf(",p="))}`;
  const signature = Buffer.from(serverSignature(MECHANISM, serverKey, talk)).toString("base64");
  assert.is(await say(exchange, `v=${signature}`), undefined);
});

test("the client marks a delegation token", async () => {
  assert.match((await first(begin(true)))[0], /,tokenauth=true$/);
});

test("the client says no proof to a server that repeats another login", async () => {
  const exchange = begin();
  await first(exchange);
  assert.match(
    await refusal(say(exchange, `r=other,s=${SALT},i=4096`)),
    /not belong to this SCRAM/,
  );
});

for (const iterations of [1, 4095, 1_000_001]) {
  test(`the client does not hash its password ${iterations} times`, async () => {
    const exchange = begin();
    const [, nonce] = await first(exchange);
    const challenge = `r=${nonce}more,s=${SALT},i=${iterations}`;
    assert.match(await refusal(say(exchange, challenge)), /it requests \d+ iterations/);
  });
}

test("the client hangs up on a server that does not know the password", async () => {
  for (const [answer, why] of [
    ["v=AAAA", /does not know/],
    ["e=other-error", /^other-error$/],
  ] as const) {
    const exchange = begin();
    const [, nonce] = await first(exchange);
    await say(exchange, `r=${nonce}more,s=${SALT},i=4096`);
    assert.match(await refusal(say(exchange, answer)), why);
  }
});

test.run();
