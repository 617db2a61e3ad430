// How the large writes of a thread's sockets share its event loop iterations.

import { mock } from "node:test";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { queueSlice } from "./slice_queue.ts";

const test = suite("queueSlice");

/** Each socket has two slices. Returns the sockets that have sent one, by iteration. */
async function iterations(sockets: readonly string[], sliceMs: number): Promise<string[]> {
  let nowMs = 0;
  const now = mock.method(performance, "now", () => nowMs);
  const sent: string[] = [];
  const queue = (socket: string, slices: number): void =>
    queueSlice(() => {
      nowMs += sliceMs;
      sent.push(socket);
      if (slices > 1) queue(socket, slices - 1);
    }, socket === "urgent");
  for (const socket of sockets) queue(socket, 2);
  const all: string[] = [];
  do await new Promise(setImmediate);
  while (sent.length > 0 && all.push(sent.splice(0).sort().join(" ")));
  now.mock.restore();
  return all;
}

test("a socket sends one slice per iteration", async () => {
  assert.equal(await iterations(["a", "b", "c"], 0), ["a b c", "a b c"]);
});

test("slow slices take turns, and an urgent socket waits for none of them", async () => {
  const expected = ["a b urgent", "c d urgent", "a b", "c d"];
  assert.equal(await iterations(["a", "b", "c", "d", "urgent"], 2), expected);
});

test.run();
