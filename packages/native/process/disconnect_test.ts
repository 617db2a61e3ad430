// Disconnecting clients whose server thread is blocked, on two listeners of this process.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { requiring } from "@odradek/base/testing/requirements";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { disconnectClients } from "./disconnect.ts";

const test = suite("disconnectClients");

/** An echo server. */
async function listen() {
  const server = createServer((socket) => socket.on("error", () => undefined).pipe(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const dial = (): Socket => connect(port, "127.0.0.1").on("error", () => undefined);
  return { server, port, dial };
}

async function echo(socket: Socket): Promise<string> {
  socket.write("ping");
  return String((await once(socket, "data"))[0]);
}

const closed = (socket: Socket): Promise<unknown> =>
  new Promise((resolve) => socket.resume().once("close", resolve));

const linuxTest = requiring(test, process.platform === "linux", "Linux");

linuxTest("disconnectClients ends accepted and waiting connections of its ports only", async () => {
  const [broker, other] = [await listen(), await listen()];
  const [accepted, spared] = [broker.dial(), other.dial()];
  await Promise.all([echo(accepted), echo(spared)]);
  const waiting = broker.dial();
  // The kernel completes the handshake before the event loop can accept the connection.
  await new Promise((resolve) => process.nextTick(resolve));
  disconnectClients([broker.port]);
  await Promise.all([closed(accepted), closed(waiting)]);
  const later = broker.dial();
  assert.equal([await echo(spared), await echo(later)], ["ping", "ping"]);
  for (const socket of [spared, later]) socket.destroy();
  for (const { server } of [broker, other]) server.close();
});

test.run();
