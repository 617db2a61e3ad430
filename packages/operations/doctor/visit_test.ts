// How doctor classifies a server that accepts connections but is not a working broker.

import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tcpTransport } from "@odradek/network/transport";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type DeadEnd, visit } from "./visit.ts";

const test = suite("doctor visit");

async function diagnose(
  accept: (socket: Socket) => void,
  requestTimeoutMs: number,
): Promise<DeadEnd | undefined> {
  const server = createServer((socket) => accept(socket.on("error", () => socket.destroy())));
  await once(server.listen(0, "127.0.0.1"), "listening");
  try {
    const address = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
    const settings = { transport: tcpTransport(), sasl: undefined, clientId: "doctor" };
    return (await visit(address, { ...settings, requestTimeoutMs })).deadEnd;
  } finally {
    server.close();
  }
}

test("visit reports a server that never responds as hung", async () => {
  assert.is(await diagnose((socket) => socket.resume(), 1000), "silent");
});

test("visit reports a server of another protocol as not a broker", async () => {
  const reject = (socket: Socket) => socket.resume().end("HTTP/1.1 400 Bad Request\r\n\r\n");
  assert.is(await diagnose(reject, 30_000), "no broker");
});

test.run();
