// Tests the limit on requests in flight of a console without authentication.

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

/** Sends requests that stay in flight, and returns how many of them get status 429. */
async function rejectedOf(count: number): Promise<number> {
  const clock = new SimulatedClock();
  const context = {
    clock,
    address: { port: 1 },
    access: {
      mechanisms: [],
      identify: () => Promise.resolve({ principal: { type: "User", name: "ANONYMOUS" } }),
      authenticate: () => Promise.resolve({ type: "User", name: "ANONYMOUS" }),
      denyingAcl: () => undefined,
      hasHostRules: () => false,
    },
    registryFetch: () => undefined,
    // No request gets as far as connecting.
    connect: () => connect("127.0.0.1:1"),
  } as unknown as AppContext;
  const options = { isReadOnly: true, isLoopback: true, allowedHosts: [], connectionFlags: [] };
  const app = createConsole(context, options);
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

test.run();
