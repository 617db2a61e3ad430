// A listener accepts as many pending connections in one event loop turn as its load requires.

import { execFileSync } from "node:child_process";
import { performance } from "node:perf_hooks";
import { setTimeout as delay } from "node:timers/promises";
import type { Socket } from "@odradek/base";
import { requiring } from "@odradek/base/testing/requirements";
import { acceptPending } from "@odradek/native/sockets/accept";
import { nativeTransport } from "@odradek/network/transport";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("accepting connections");
const linuxTest = requiring(test, process.platform === "linux", "Linux");

const CLIENTS = 20;
const BLOCKED_MS = 50;

linuxTest("a busy thread accepts and reads pending connections in one turn", async () => {
  assert.is(await readInFirstTurn({ isIdle: false }), "x".repeat(CLIENTS));
});

linuxTest(
  "a thread that has been idle accepts one connection, and then serves others",
  async () => {
    assert.is(await readInFirstTurn({ isIdle: true }), "x");
  },
);

/** Each client sends one character. */
async function readInFirstTurn({ isIdle }: { readonly isIdle: boolean }): Promise<string> {
  const sockets: Socket[] = [];
  let text = "";
  const received = (bytes: Uint8Array): void => void (text += Buffer.from(bytes).toString());
  const firstTurn = Promise.withResolvers<string>();
  const accept = (socket: Socket): void => {
    if (sockets.push(socket) === 1) setImmediate(() => firstTurn.resolve(text));
    socket.receive({ received, drained: () => undefined, ended: () => undefined });
  };
  const address = { host: "127.0.0.1", port: 0 };
  const listening = await nativeTransport({ acceptPending }).listen(address, accept);
  try {
    if (isIdle) {
      const { idleTime } = performance.nodeTiming;
      while (performance.nodeTiming.idleTime === idleTime) await delay(1);
    }
    // This thread is blocked meanwhile, so that all connections wait in the backlog.
    const connect = `while (performance.now() < ${BLOCKED_MS});
    for (let i = 0; i < ${CLIENTS}; i++) {
      const socket = require("net").connect(${listening.address.port}, "127.0.0.1");
      socket.end("x", () => socket.destroy());
    }`;
    execFileSync(process.execPath, ["-e", connect]);
    const first = await firstTurn.promise;
    for (const socket of sockets) assert.is(socket.remote.host, "127.0.0.1");
    return first;
  } finally {
    for (const socket of sockets) socket.destroy();
    await listening.close();
  }
}

test.run();
