// TCP: who cannot be reached is a fault of the network, whatever was told as his address.

import { getEventListeners } from "node:events";
import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { SMALL_REQUEST_BYTES } from "./frames.ts";
import { tcpTransport } from "./transport.ts";

const test = suite("tcpTransport");

/** Nobody listens on the first port of a machine. */
const UNREACHABLE = [
  { host: "127.0.0.1", port: 1 },
  { host: "127.0.0.1", port: 70_000 },
  { host: "127.0.0.1", port: -1 },
  { host: "a\0b", port: 9092 },
];

test("connect rejects with a Fault for each address that nobody can have", async () => {
  for (const address of UNREACHABLE) {
    const failure: unknown = await tcpTransport().connect(address).catch((error: unknown) => error);
    assert.ok(failure instanceof Fault && failure.kind === "network", String(failure));
    assert.match(failure.message, /^Cannot connect to .+: .+/);
  }
});

test("connect leaves nothing at its signal when it has failed", async () => {
  const { signal } = new AbortController();
  for (const address of UNREACHABLE) {
    await tcpTransport().connect(address, signal).catch(() => undefined);
  }
  assert.is(getEventListeners(signal, "abort").length, 0);
});

test("an accepted socket reads only as far ahead as its receiver allows", async () => {
  const sent = new Uint8Array(300_000).map((_, i) => i % 251);
  const pieces: Uint8Array[] = [];
  const { promise: ended, resolve } = Promise.withResolvers<unknown>();
  const receiver = {
    received: (bytes: Uint8Array) => void pieces.push(bytes.slice()),
    extraReadBytes: () => 1000,
    drained: () => undefined,
    ended: resolve,
  };
  const address = { host: "127.0.0.1", port: 0 };
  const listening = await tcpTransport().listen(address, (socket) => socket.receive(receiver));
  const client = await tcpTransport().connect(listening.address);
  client.write([sent]);
  client.close();
  await ended;
  await listening.close();
  assert.ok(Buffer.concat(pieces).equals(sent));
  assert.is(Math.max(...pieces.map(({ length }) => length)), SMALL_REQUEST_BYTES + 1000);
});

test.run();
