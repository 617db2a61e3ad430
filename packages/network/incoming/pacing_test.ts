// How far a connection reads ahead of the batches that wait for their write.

import { systemClock } from "@odradek/base";
import { api, bytes, int32 } from "@odradek/protocol/schema/mod";
import pino from "pino";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { DEFAULT_LIMITS } from "../bounds/connection_limits.ts";
import { allowAll } from "../context.ts";
import { Dispatch } from "../dispatch.ts";
import { endpoint } from "../endpoint.ts";
import { Listener } from "../listener.ts";
import { UNWRITTEN_SHARE } from "../memory/held_bytes.ts";
import { socketPair } from "../testing/memory_sockets.ts";
import { retain } from "./spare_buffers.ts";

const Append = api({
  key: 0,
  name: "Produce",
  versions: [0, 0],
  request: { records: bytes },
  response: { errorCode: int32 },
});
const UNWRITTEN_BYTES_MAX = DEFAULT_LIMITS.inFlightBytesMax * UNWRITTEN_SHARE;
const PIECE_BYTES = 256 * 1024;

interface Started {
  /** Ends the write of the request's batch. */
  readonly release: () => void;
  readonly respond: () => void;
}

/** Sends requests with batches of `sizeBytes`, and returns the list of those that have started. */
function produce(count: number, sizeBytes: number): Started[] {
  const started: Started[] = [];
  const logger = pino({ level: "silent" });
  const appends = endpoint(Append, {
    overlaps: true,
    readsInPlace: true,
    refuse: () => ({ errorCode: 1 }),
    handle: ({ records }) =>
      new Promise((resolve) => {
        started.push({ ...retain(records), respond: () => resolve({ errorCode: 0 }) });
      }),
  });
  const listener = new Listener({
    ...{ name: "PLAINTEXT", securityProtocol: "PLAINTEXT", idleMsMax: 600_000, logger },
    dispatch: new Dispatch({ endpoints: [appends], hooks: allowAll, logger, fatal: assert.not }),
    limits: { requestBytesMax: 1e8 },
    clock: { ...systemClock, monotonic: () => 1 },
  });
  const [client, server] = socketPair();
  client.receive({ received: () => undefined, drained: () => undefined, ended: () => undefined });
  listener.accept(server);
  const frame = Buffer.alloc(18 + sizeBytes);
  frame.writeInt32BE(frame.length - 4, 0);
  frame.writeInt32BE(sizeBytes, 14);
  for (let i = 0; i < count; i++) {
    for (let at = 0; at < frame.length; at += PIECE_BYTES) {
      client.write([new Uint8Array(frame.subarray(at, at + PIECE_BYTES))]);
    }
  }
  return started;
}

async function settle(): Promise<void> {
  for (let i = 0; i < 100; i++) await new Promise(setImmediate);
}

test("reading waits for the writes of large requests, but not for their responses", async () => {
  const started = produce(5, Math.floor(UNWRITTEN_BYTES_MAX * 0.6));
  await settle();
  assert.is(started.length, 2);
  for (const count of [3, 4, 5]) {
    started[count - 3]?.release();
    await settle();
    assert.is(started.length, count);
  }
});

test("a failed write that never releases its batch does not block the connection", async () => {
  const started = produce(3, UNWRITTEN_BYTES_MAX + 1);
  for (const count of [1, 2, 3]) {
    await settle();
    assert.is(started.length, count);
    started[count - 1]?.respond();
  }
});

test("after a failed write, requests overlap with replication as before", async () => {
  const started = produce(4, UNWRITTEN_BYTES_MAX + 1);
  await settle();
  started[0]?.respond();
  for (const count of [2, 3, 4]) {
    await settle();
    assert.is(started.length, count);
    started[count - 1]?.release();
  }
});

test.run();
