// What the system takes for a client that reads nothing.

import net from "node:net";
import type { Socket } from "@odradek/base";
import { limitUnsent } from "@odradek/native/sockets/unsent";
import { tcpTransport } from "@odradek/network/transport";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("unread answers");
const MIB = 1024 * 1024;

test("the system takes little of an answer that its client does not read", async () => {
  const accepted = Promise.withResolvers<Socket>();
  const transport = tcpTransport(limitUnsent);
  const listening = await transport.listen({ host: "127.0.0.1", port: 0 }, accepted.resolve);
  const client = net.connect({ ...listening.address }).pause();
  const socket = await accepted.promise;
  socket.write([new Uint8Array(8 * MIB)]);
  // It would take four of them at once.
  for (let i = 0; i < 10; i++) await new Promise(setImmediate);
  const { pendingBytes } = socket;
  client.destroy();
  socket.destroy();
  await listening.close();
  assert.ok(pendingBytes > 7 * MIB, `${pendingBytes} bytes are left`);
});

test.run();
