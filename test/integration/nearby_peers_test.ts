// The TCP options of a client on the same machine.

import { existsSync, readFileSync } from "node:fs";
import net from "node:net";
import type { Socket } from "@odradek/base";
import { limitReceiveBuffer, RECEIVE_BUFFER_BYTES } from "@odradek/native/sockets/nearby_peers";
import { tcpTransport } from "@odradek/network/transport";
import { test } from "uvu";
import * as assert from "uvu/assert";

const SENT_BYTES = 8 * 1024 * 1024;

function sysctl(path: string): string {
  const file = `/proc/sys/net/${path}`;
  return existsSync(file) ? readFileSync(file, "utf8") : "";
}

test("a busy connection is tuned once, and delivers all its bytes", async () => {
  const sizes: (number | undefined)[] = [];
  const accepted = Promise.withResolvers<Socket>();
  const transport = tcpTransport(undefined, undefined, {
    // A loaded machine can make even a loopback round trip long.
    limitReceiveBuffer: (fd) =>
      sizes.push(limitReceiveBuffer(fd, Number.POSITIVE_INFINITY), limitReceiveBuffer(fd, -1)),
  });
  const listening = await transport.listen({ host: "127.0.0.1", port: 0 }, accepted.resolve);
  net.connect({ ...listening.address }).end(new Uint8Array(SENT_BYTES));
  const socket = await accepted.promise;
  let receivedBytes = 0;
  await new Promise((ended) => {
    socket.receive({ received: ({ length }) => (receivedBytes += length), drained() {}, ended });
  });
  await listening.close();
  assert.is(receivedBytes, SENT_BYTES);
  assert.is(sizes.length, 2);
  assert.ok([RECEIVE_BUFFER_BYTES, undefined].includes(sizes[0]));
  // A network namespace may hide this setting.
  const isAllowed = Number(sysctl("core/rmem_max")) >= RECEIVE_BUFFER_BYTES / 2;
  if (isAllowed) assert.is(sizes[0], RECEIVE_BUFFER_BYTES);
  assert.is(sizes[1], undefined);
});

test("a descriptor that is no TCP socket is left alone", () => {
  assert.is(limitReceiveBuffer(-1), undefined);
});

test.run();
