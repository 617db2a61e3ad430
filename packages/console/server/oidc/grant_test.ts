// When the tokens of a sign-in are refreshed, and when its session ends.

import { setImmediate } from "node:timers/promises";
import { HttpError } from "@odradek/http";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { OidcGrant, type VerifiedTokens } from "./grant.ts";

const test = suite("OidcGrant");

/** Every token is valid for 100 s. */
function fixture() {
  const state = { nowMs: 0, failure: 0, calls: [] as string[] };
  const tokens = (): VerifiedTokens => ({
    bearer: `bearer ${state.nowMs}`,
    refreshToken: `token ${state.nowMs}`,
    idToken: undefined,
    principal: { type: "User", name: "alice" },
    expiresAtMs: state.nowMs + 100_000,
  });
  const provider = {
    async refresh(token: string) {
      state.calls.push(`refresh ${token}`);
      if (state.failure !== 0) throw new HttpError(state.failure, "planned");
      return tokens();
    },
    revoke: async (token: string) => void state.calls.push(`revoke ${token}`),
    signOutUrl: async () => undefined,
  };
  const clock = { now: () => state.nowMs };
  const grant = new OidcGrant(tokens(), {
    clock,
    provider,
    verify: async () => tokens(),
    warn: () => undefined,
  });
  const at = async (nowMs: number): Promise<string | number> => {
    state.nowMs = nowMs;
    const result = await grant.token().catch((error: HttpError) => error.status);
    // A refresh in the background completes here.
    await setImmediate();
    return result;
  };
  return { state, grant, at };
}

test("concurrent callers share one refresh, and the next uses the rotated token", async () => {
  const { state, at } = fixture();
  assert.is(await at(49_000), "bearer 0");
  assert.equal(await Promise.all([at(50_000), at(50_000)]), ["bearer 0", "bearer 0"]);
  assert.is(await at(51_000), "bearer 50000");
  assert.is(await at(900_000), "bearer 900000");
  assert.equal(state.calls, ["refresh token 0", "refresh token 50000"]);
});

test("in an outage, an expired token is not used, and the session recovers", async () => {
  const { state, at } = fixture();
  state.failure = 503;
  assert.equal(
    [await at(60_000), await at(61_000), state.calls.length],
    ["bearer 0", "bearer 0", 1],
  );
  assert.is(await at(100_000), 503);
  state.failure = 0;
  assert.equal([await at(101_000), await at(105_000)], [503, "bearer 105000"]);
});

test("a rejected refresh ends the session at once, and is not repeated", async () => {
  const { state, at } = fixture();
  state.failure = 401;
  assert.equal([await at(60_000), await at(90_000), state.calls.length], ["bearer 0", 401, 1]);
});

test("a sign-out during a refresh revokes the new refresh token", async () => {
  const { state, grant, at } = fixture();
  await Promise.all([at(60_000), grant.signOut()]);
  assert.is(await at(160_000), 401);
  assert.equal(state.calls, ["refresh token 0", "revoke token 60000"]);
});

test.run();
