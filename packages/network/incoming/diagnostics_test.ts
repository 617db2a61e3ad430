// What operators learn about incoming requests: their queue, and the clients that are too old.

import { type Clock, systemClock } from "@odradek/base";
import { Writer } from "@odradek/protocol/wire/writer";
import pino from "pino";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { allowAll } from "../context.ts";
import { quantileMs } from "../counters/durations.ts";
import { Dispatch } from "../dispatch.ts";
import { endpoint } from "../endpoint.ts";
import { Listener } from "../listener.ts";
import { Echo } from "../testing/echo.ts";
import { socketPair } from "../testing/memory_sockets.ts";

const test = suite("incoming/diagnostics");
const HANDLER_MS = 50;
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Sends one request for each client, all in one turn. */
async function serve(clientIds: readonly string[], version: number) {
  let [nowMs, queuedMax] = [1, 0];
  const clock: Clock = { ...systemClock, monotonic: () => nowMs };
  const warnings: string[] = [];
  const logger = pino({ level: "warn" }, { write: (line) => warnings.push(JSON.parse(line).msg) });
  const handle = () => {
    nowMs += HANDLER_MS;
    queuedMax = Math.max(queuedMax, dispatch.counters.queuedCount);
    return { text: "", errorCode: 0 };
  };
  const endpoints = [endpoint(Echo, { versions: [1, 1], handle, refuse: handle })];
  const dispatch = new Dispatch({ endpoints, hooks: allowAll, logger, fatal: assert.unreachable });
  const limits = { requestBytesMax: 1000 };
  const options = { dispatch, limits, idleMsMax: 600_000, clock, logger };
  const listener = new Listener({ name: "A", securityProtocol: "PLAINTEXT", ...options });
  const outcomes = clientIds.map((clientId) => {
    const [near, far] = socketPair();
    const { promise, resolve } = Promise.withResolvers<unknown>();
    near.receive({ received: resolve, drained: () => undefined, ended: resolve });
    listener.accept(far);
    near.write([frameOf(clientId, version)]);
    return promise.then(() => near.destroy());
  });
  await Promise.all(outcomes);
  await turn();
  return { counters: dispatch.counters, queuedMax, warnings };
}

function frameOf(clientId: string, version: number): Uint8Array {
  const writer = new Writer();
  writer.int32(0);
  writer.int16(Echo.key);
  writer.int16(version);
  writer.int32(7);
  writer.int16(clientId.length);
  writer.copy(Buffer.from(clientId));
  Echo.request.codec(version).write(writer, { text: "", hold: 0 });
  writer.patchInt32(0, writer.length - 4);
  return writer.finishWhole();
}

test("the wait for a busy thread counts as queue time, not as local time", async () => {
  const { counters, queuedMax } = await serve(Array(12).fill("busy"), 1);
  const { queue = [], local = [] } = counters.requests.of(Echo.key) ?? {};
  assert.ok(queuedMax >= 5, `${queuedMax} queued`);
  assert.is(counters.queuedCount, 0);
  assert.ok(quantileMs(queue, 0.99) >= 5 * HANDLER_MS);
  assert.ok(quantileMs(local, 0.99) < 2 * HANDLER_MS);
});

test("each client that sends a removed version is named in one warning", async () => {
  const { warnings } = await serve(["burrow", "burrow", "", "faust"], 0);
  assert.equal(
    warnings.map((line) => /Metadata version 0 to client "(\w*)".* Upgrade/.exec(line)?.[1]),
    ["burrow", "faust"],
  );
});

test.run();
