// A listener accepts the connections that are pending in one turn of the event loop.

import { execFileSync } from "node:child_process";
import type { Socket } from "@odradek/base";
import { requiring } from "@odradek/base/testing/requirements";
import { acceptPending } from "@odradek/native/sockets/accept";
import { nativeTransport } from "@odradek/network/transport";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("accepting connections");
const linuxTest = requiring(test, process.platform === "linux", "Linux");

const CLIENTS = 20;

linuxTest("pending connections are accepted and read in one turn", async () => {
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
    // This thread is blocked meanwhile, so that all connections wait in the backlog.
    const connect = `for (let i = 0; i < ${CLIENTS}; i++) {
      const socket = require("net").connect(${listening.address.port}, "127.0.0.1");
      socket.end("x", () => socket.destroy());
    }`;
    execFileSync(process.execPath, ["-e", connect]);
    assert.is(await firstTurn.promise, "x".repeat(CLIENTS));
    for (const socket of sockets) assert.is(socket.remote.host, "127.0.0.1");
  } finally {
    for (const socket of sockets) socket.destroy();
    await listening.close();
  }
});

test.run();
