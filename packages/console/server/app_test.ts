// Tests a console without authentication: its limit on requests in flight, and repeated changes.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { connect } from "@odradek/client";
import type { AppContext, HttpError, HttpRequest } from "@odradek/http";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { createConsole } from "./app.ts";

const test = suite("console app");

const HEADERS = new Map([
  ["host", "localhost"],
  ["content-type", "application/json"],
]);

function consoleOfNode1(clock: SimulatedClock) {
  const context = {
    clock,
    nodeId: 1,
    logger: {},
    address: { port: 1 },
    access: {
      mechanisms: [],
      identify: () => Promise.resolve({ principal: { type: "User", name: "ANONYMOUS" } }),
      authenticate: () => Promise.resolve({ type: "User", name: "ANONYMOUS" }),
      hasHostRules: () => false,
      allowsAll: () => false,
      allows: () => false,
    },
    registryFetch: () => undefined,
    // No request gets as far as connecting.
    connect: () => connect("127.0.0.1:1"),
  } as unknown as AppContext;
  const options = { isReadOnly: false, isLoopback: true, allowedHosts: [], connectionFlags: [] };
  return createConsole(context, options);
}

/** Sends requests that stay in flight, and returns how many of them get status 429. */
async function rejectedOf(count: number): Promise<number> {
  const clock = new SimulatedClock();
  const app = consoleOfNode1(clock);
  const request = {
    method: "POST",
    segments: ["api", "overview.summary"],
    clientAddress: "127.0.0.1",
    header: (name: string) => HEADERS.get(name),
    json: () => new Promise(() => undefined),
  } as unknown as HttpRequest;
  const statuses: number[] = [];
  for (let i = 0; i < count; i++) {
    Promise.resolve(app.handle(request)).catch((error: HttpError) => statuses.push(error.status));
  }
  await clock.runUntil(1);
  await app.close();
  assert.ok(
    statuses.every((status) => status === 429),
    `${statuses}`,
  );
  return statuses.length;
}

test("ten anonymous users can wait for the seven panels of the overview", async () => {
  assert.is(await rejectedOf(70), 0);
});

test("anonymous requests have a limit too", async () => {
  assert.is(await rejectedOf(400), 16);
});

test("a change is not repeated on another node, which cannot know whether it has run", async () => {
  const clock = new SimulatedClock();
  const app = consoleOfNode1(clock);
  await clock.runUntil(1000);
  const statusAfter = async (firstNode: string): Promise<number> => {
    const headers = new Map([
      ...HEADERS,
      ["idempotency-key", `first sent to ${firstNode}`],
      ["odradek-attempt-age-ms", "5"],
      ["odradek-attempt-node", firstNode],
    ]);
    const request = {
      method: "POST",
      segments: ["api", "tasks.dismiss"],
      clientAddress: "127.0.0.1",
      signal: new AbortController().signal,
      header: (name: string) => headers.get(name),
      json: async () => ({ id: "none" }),
    } as unknown as HttpRequest;
    const outcome = await Promise.resolve(app.handle(request)).catch((error: HttpError) => error);
    assert.ok(outcome.status, `${(outcome as Error).stack}`);
    return outcome.status;
  };
  const statuses = [await statusAfter("1"), await statusAfter("2")];
  await app.close();
  assert.equal(statuses, [200, 409]);
});

test.run();
