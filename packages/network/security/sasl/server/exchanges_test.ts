// What servers make of the tokens of SCRAM and OAUTHBEARER, good and bad ones.

import { seededRandom } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ExchangeStep, ServerExchange } from "../mechanism.ts";
import {
  clientProof,
  saltedPassword,
  saslNameOf,
  type ScramMechanism,
  scramKeys,
} from "../scram.ts";
import { unsecuredTokens } from "../tokens/unsecured.ts";
import { BearerExchange } from "./bearer_exchange.ts";
import { plainExchange } from "./plain.ts";
import { ScramExchange, type ScramUsers } from "./scram_exchange.ts";

const test = suite("exchanges");

const MECHANISM: ScramMechanism = "SCRAM-SHA-256";
const salting = { salt: Buffer.from("salt"), iterations: 4096 };
const keys = scramKeys(MECHANISM, saltedPassword(MECHANISM, "al", salting));
const users: ScramUsers = {
  find: (_, name, isToken) => {
    const credential = { ...salting, ...keys };
    if (isToken) return { credential, tokenOwner: "owner", lifetimeMs: 5 };
    return name === "alice" || name === "a=b,c" ? { credential } : undefined;
  },
  inventing: "cluster",
};

const scram = (seed = 1): ScramExchange => new ScramExchange(MECHANISM, users, seededRandom(seed));

async function say(exchange: ServerExchange, message: string): Promise<string> {
  return shown(await exchange.step(Buffer.from(message)));
}

function shown(step: ExchangeStep): string {
  if (step.kind === "challenge") return Buffer.from(step.token).toString();
  if (step.kind === "done") return `done ${step.user}`;
  return step.kind;
}

interface Talk {
  readonly bare?: string;
  readonly header?: string;
  readonly password?: string;
  /** Stands before the nonce that the client repeats. */
  readonly before?: string;
  readonly final?: (message: string) => string;
}

/** Logs in as a client does, but for what `talk` changes. */
async function logIn(exchange: ScramExchange, talk: Talk): Promise<string> {
  const { bare = "n=alice,r=abc", header = "n,,", password = "al", final = (one) => one } = talk;
  const { before = "" } = talk;
  const challenge = await say(exchange, header + bare);
  const [, nonce, salt = ""] = /^r=([^,]*),s=([^,]*),i=4096$/.exec(challenge) ?? [];
  const unproven = `c=${Buffer.from(header).toString("base64")},r=${before}${nonce}`;
  const own = { salt: Buffer.from(salt, "base64"), iterations: 4096 };
  const salted = saltedPassword(MECHANISM, password, own);
  const proof = clientProof(MECHANISM, salted, `${bare},${challenge},${unproven}`);
  return await say(exchange, final(`${unproven},p=${Buffer.from(proof).toString("base64")}`));
}

test("ScramExchange lets in who proves to know the password", async () => {
  assert.is(await logIn(scram(), {}), "done alice");
  assert.is(await logIn(scram(), { header: "n,a=alice," }), "done alice");
  assert.is(await logIn(scram(), { bare: `n=${saslNameOf("a=b,c")},r=abc` }), "done a=b,c");
  assert.is(await logIn(scram(), { bare: "n=alice,r=abc,x=y" }), "done alice");
  assert.is(await logIn(scram(), { bare: "n=id,r=abc,tokenauth=true" }), "done owner");
  assert.is(await logIn(scram(), { before: "abc" }), "done alice", "as librdkafka 2.0 does");
});

test("ScramExchange keeps out everybody else", async () => {
  const wrong: Record<string, Talk> = {
    "wrong password": { password: "no" },
    "unknown user": { bare: "n=unknown,r=abc" },
    "altered nonce": { final: (one) => one.replace(",r=abc", ",r=abd") },
    "other binding": { final: (one) => one.replace("c=biws", "c=eSws") },
    "no proof": { final: (one) => one.replace(/,p=.*/, "") },
  };
  for (const [what, talk] of Object.entries(wrong)) {
    assert.is(await logIn(scram(), talk), "failed", what);
  }
  const short = { final: (one: string) => one.replace(/,p=.*/, ",p=AAAA") };
  assert.is(await logIn(scram(), short), "malformed");
  let replayed = "";
  await logIn(scram(), { final: (one) => (replayed = one) });
  const other = scram(2);
  await say(other, "n,,n=alice,r=abc");
  assert.is(await say(other, replayed), "failed");
  for (const first of ["y,,n=alice,r=a", "p=tls-unique,,n=alice,r=a", "n,a=bob,n=alice,r=a", "a"]) {
    assert.is(await say(scram(), first), "failed", first);
  }
});

test("ScramExchange invents a salt for who is no user, always the same", async () => {
  const saltOf = async (name: string, seed: number): Promise<string> =>
    /,s=([^,]*),/.exec(await say(scram(seed), `n,,n=${name},r=abc`))?.[1] ?? "none";
  assert.is(await saltOf("nobody", 1), await saltOf("nobody", 2));
  assert.is.not(await saltOf("nobody", 1), await saltOf("somebody", 1));
  const salt = Buffer.from(await saltOf("nobody", 1), "base64").toString();
  assert.match(salt, /^[0-9a-z]{20,26}$/);
});

test("BearerExchange takes a token, and tells a bad one before it fails", async () => {
  const clock = new SimulatedClock();
  const rules = {
    subjectClaim: "sub",
    scopeClaim: "scope",
    requiredScopes: ["kafka"],
    clockSkewMs: 0,
  };
  const bearer = (): BearerExchange =>
    new BearerExchange({ check: unsecuredTokens(rules, clock), clock, refused: () => undefined });
  const seconds = clock.now() / 1000;
  const token = (claims: object, alg = "none"): string => {
    const all = { sub: "zed", exp: seconds + 60, scope: "kafka", ...claims };
    const parts = [{ alg }, all].map((one) =>
      Buffer.from(JSON.stringify(one)).toString("base64url"),
    );
    return `${parts.join(".")}.`;
  };
  const message = (one: string, header = "n,,"): string =>
    `${header}\x01auth=Bearer ${one}\x01\x01`;
  assert.is(await say(bearer(), message(token({}))), "done zed");
  assert.is(await say(bearer(), message(token({}), "n,a=zed,")), "done zed");
  assert.is(await say(bearer(), message(token({}), "n,a=bob,")), "failed");
  assert.is(await say(bearer(), message(token({})).replace("Bearer", "Basic")), "malformed");
  assert.is(await say(bearer(), "zed"), "failed");
  const invalid = '{"status":"invalid_token"}';
  const scope = '{"status":"insufficient_scope", "scope":"[kafka]"}';
  const table: [token: string, answer: string][] = [
    [token({ exp: seconds }), invalid],
    [token({ exp: undefined }), invalid],
    [token({ exp: "x" }), invalid],
    [token({ iat: seconds + 1 }), invalid],
    [token({ sub: "" }), invalid],
    [token({}, "HS256"), invalid],
    [`${token({})}x`, invalid],
    ["zed", invalid],
    [token({ scope: "other" }), scope],
  ];
  for (const [bad, answer] of table) {
    const exchange = bearer();
    assert.is(await say(exchange, message(bad)), answer);
    assert.is(await say(exchange, "\x01"), "failed");
  }
});

test("No message breaks an exchange", async () => {
  const parts = "n,,|y,,|n=alice|r=abc|,|=|a=|\0|alice|al|\x01|auth=Bearer |c=biws|p=AAAA|ü|m=x,";
  const message = fc.array(fc.constantFrom(...parts.split("|"))).map((all) => all.join(""));
  const clock = new SimulatedClock();
  const check = (): never => {
    throw new TypeError("no message has a token");
  };
  await fc.assert(
    fc.asyncProperty(message, message, async (first, second) => {
      const bearer = new BearerExchange({ check, clock, refused: () => undefined });
      for (const exchange of [scram(), plainExchange(new Map([["alice", "no"]])), bearer]) {
        for (const one of [first, second]) assert.not.match(await say(exchange, one), /^done/);
      }
    }),
    { seed: 1, numRuns: 300 },
  );
});

test("BearerExchange rejects the token whatever its check throws", async () => {
  const reasons: string[] = [];
  const exchange = new BearerExchange({
    check: () => Promise.reject(new TypeError("the key is too short")),
    clock: new SimulatedClock(),
    refused: (why) => void reasons.push(why),
  });
  assert.match(await say(exchange, "n,,\x01auth=Bearer a.b.c\x01\x01"), "invalid_token");
  assert.equal(reasons, ["it cannot be verified: the key is too short"]);
});

test.run();
