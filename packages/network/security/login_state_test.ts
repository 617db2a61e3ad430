// What a node logs of a login that fails.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { LoginState } from "./login_state.ts";
import { plainExchange } from "./sasl/server/plain.ts";

const test = suite("login state");

/** What is logged after a token of PLAIN. */
async function logged(token: string): Promise<string> {
  const clock = new SimulatedClock();
  const plain = { begin: () => plainExchange(new Map([["alice", "al"]])), sessionMsMax: 0 };
  const lines: string[] = [];
  const login = new LoginState(
    { mechanisms: new Map([["PLAIN", plain]]), failureDelayMs: 100, clock },
    { ended: (_, why) => void lines.push(why) },
  );
  login.begin("PLAIN", false);
  const step = await login.step(Buffer.from(token));
  assert.is(step?.kind, "failed");
  void login.fail(step?.kind === "failed" ? (step.text ?? "") : "");
  return lines.join("\n");
}

test("A failed login is logged with the name that the client has sent", async () => {
  const why = "Authentication failed: Invalid username or password";
  assert.is(await logged("\0alice\0no"), `user "alice": ${why}`);
  assert.is(await logged("\0a\nb\0no"), `user "a\\nb": ${why}`);
});

test("A password in the wrong place is not logged", async () => {
  for (const token of ["alice\0hush", "alice\0hush\0", "\0alice\0hush\0hush"]) {
    assert.not.match(await logged(token), /hush/);
  }
});

test("the reported lifetime of an almost endless session fits into 64 bits of ns", () => {
  const offered = { mechanisms: new Map(), failureDelayMs: 0, clock: new SimulatedClock() };
  const before = { mechanism: "PLAIN", user: "alice", leftMs: 2 ** 63 };
  const { sessionMs } = new LoginState(offered, { before });
  assert.ok(sessionMs > 0 && sessionMs * 1e6 < 2 ** 62);
});

test.run();
