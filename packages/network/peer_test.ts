// The memory of answers: whose it is, and when it is used again. And how long a request may take.

import type { Socket } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { SpareBuffers } from "./frames.ts";
import { Peer } from "./peer.ts";
import { socketPair } from "./testing/memory_sockets.ts";

const test = suite("peer");
const PIECE_BYTES = 60_000;
const ANSWER_BYTES = 200_000;

/** A peer, and what comes to it, in pieces that all lie in the same memory. */
function connected(reusesMemory: boolean): { peer: Peer; answer: (fill: number) => void } {
  let receive: (bytes: Uint8Array) => void = () => undefined;
  const socket = {
    remote: { host: "test", port: 1 },
    receive: (receiver: { received(bytes: Uint8Array): void }) => {
      receive = (bytes) => receiver.received(bytes);
    },
    write: () => undefined,
  } as unknown as Socket;
  const spares = reusesMemory ? new SpareBuffers() : undefined;
  const peer = new Peer(socket, { clock: new SimulatedClock(), clientId: null, spares });
  const answer = (fill: number): void => {
    const frame = new Uint8Array(4 + ANSWER_BYTES).fill(fill);
    const view = new DataView(frame.buffer);
    view.setInt32(0, ANSWER_BYTES);
    // Of a request that `exchange` is given whole.
    view.setInt32(4, 0);
    for (let at = 0; at < frame.length; at += PIECE_BYTES) {
      const piece = frame.slice(at, at + PIECE_BYTES);
      receive(piece);
      piece.fill(0xee);
    }
  };
  return { peer, answer };
}

async function answered(
  { peer, answer }: ReturnType<typeof connected>,
  fill: number,
): Promise<Uint8Array> {
  const frame = peer.exchange([new Uint8Array(8)], { timeoutMs: 1000 });
  answer(fill);
  return (await frame).subarray(4);
}

test("Peer.letGo: answers to come lie where those before it lay, and not before", async () => {
  const connection = connected(true);
  const first = await answered(connection, 1);
  const second = await answered(connection, 2);
  assert.ok(first.every((byte) => byte === 1));
  connection.peer.letGo();
  const third = await answered(connection, 3);
  assert.ok([first.buffer, second.buffer].includes(third.buffer));
  assert.ok(third.every((byte) => byte === 3));
});

test("Peer.exchange gives answers away where nobody says when they are done with", async () => {
  const connection = connected(false);
  const first = await answered(connection, 1);
  connection.peer.letGo();
  const second = await answered(connection, 2);
  assert.is.not(first.buffer, second.buffer);
  assert.ok(first.every((byte) => byte === 1));
});

/** A broker that answers only when it is told to. */
function silent() {
  const clock = new SimulatedClock();
  const [near, far] = socketPair();
  const peer = new Peer(near, { clock, clientId: null });
  let correlationId = 0;
  /** The answer to the next request, which lets the client wait for so long. */
  const throttle = (throttleTimeMs: number): void => {
    const body = ApiVersions.response.encode({ errorCode: 0, apiKeys: [], throttleTimeMs }, 3);
    const frame = new Uint8Array(8 + body.length);
    new DataView(frame.buffer).setInt32(0, 4 + body.length);
    new DataView(frame.buffer).setInt32(4, ++correlationId);
    frame.set(body, 8);
    far.write([frame]);
  };
  /** Resolves with the monotonic ms at which there is an answer, or none any more. */
  const ask = async (timeoutMs: number): Promise<number> => {
    const body = { clientSoftwareName: "test", clientSoftwareVersion: "1" };
    await peer.ask(ApiVersions, { version: 3, body }, { timeoutMs }).catch(() => undefined);
    return Math.round(clock.monotonic());
  };
  return { clock, peer, ask, throttle };
}

test("Peer.ask adds the time in which the broker does not read, and no more", async () => {
  for (const [throttledMs, sentMs, endMs] of [
    [[40_000], 0, 70_000],
    [[40_000], 10_000, 70_000],
    [[40_000], 50_000, 80_000],
    [[40_000, 20_000], 0, 70_000],
    [[20_000, 40_000], 0, 70_000],
    [[0], 0, 30_000],
  ] as const) {
    const { clock, peer, ask, throttle } = silent();
    const answered = throttledMs.map(() => ask(1000));
    for (const ms of throttledMs) throttle(ms);
    await clock.runFor(Promise.all(answered));
    await clock.runUntil(sentMs);
    const gaveUpMs = await clock.runFor(ask(30_000), 100_000);
    assert.ok(Math.abs(gaveUpMs - endMs) < 10, `${throttledMs}, ${sentMs}: ${gaveUpMs}`);
    assert.not(peer.isOpen);
  }
});

test("a response with a wrong correlation id fails the request that was due", async () => {
  const [near, far] = socketPair();
  const peer = new Peer(near, { clock: new SimulatedClock(), clientId: null });
  const errors: string[] = [];
  const exchange = () =>
    peer.exchange([new Uint8Array(8)], { timeoutMs: 50 }).catch(({ kind }) => errors.push(kind));
  const [, second] = [exchange(), exchange()];
  far.write([Uint8Array.of(0, 0, 0, 4, 0, 0, 0, 9)]);
  await second;
  assert.equal(errors, ["network", "network"]);
});

test.run();
