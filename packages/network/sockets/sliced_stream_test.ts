// Large responses over a real socket: their pace, their order, and their leases.

import { type Socket, seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { tcpTransport } from "../transport.ts";
import { SLICE_BYTES } from "./sliced_stream.ts";

const test = suite("sliced writes");

const CONTENT = Buffer.alloc(5_000_000, seededRandom(1).bytes(1001));

/** `use` writes to the server's end. Resolves with what the client has read when that ends. */
async function received(use: (server: Socket) => Promise<void> | void): Promise<Buffer> {
  const transport = tcpTransport();
  const accepted = Promise.withResolvers<Socket>();
  const listening = await transport.listen({ host: "127.0.0.1", port: 0 }, accepted.resolve);
  const client = await transport.connect(listening.address);
  const server = await accepted.promise;
  const pieces: Uint8Array[] = [];
  const ends = [client, server].map(
    (socket) =>
      new Promise((ended) => {
        const keep = (bytes: Uint8Array): void => void pieces.push(bytes.slice());
        socket.receive({ received: keep, drained: () => undefined, ended });
      }),
  );
  try {
    await use(server);
    await Promise.all(ends);
  } finally {
    server.destroy();
    await listening.close();
  }
  return Buffer.concat(pieces);
}

for (const cuts of [[], [10, 10, SLICE_BYTES, 3_000_000]]) {
  test(`a large write of ${cuts.length + 1} parts sends a slice per iteration`, async () => {
    const bytes = await received(async (server) => {
      const parts = [0, ...cuts].map((start, i) => CONTENT.subarray(start, cuts[i]));
      let isReleased = false;
      server.write(parts, [{ bytes: CONTENT, release: () => void (isReleased = true) }]);
      assert.ok(server.pendingBytes >= CONTENT.length - SLICE_BYTES, `${server.pendingBytes}`);
      assert.not(isReleased);
      server.write([Buffer.from("next")]);
      server.close();
      await new Promise(setImmediate);
      assert.ok(server.pendingBytes >= CONTENT.length - 3 * SLICE_BYTES);
    });
    assert.ok(bytes.equals(Buffer.concat([CONTENT, Buffer.from("next")])));
  });
}

test("destroy between two slices releases the lease and sends nothing more", async () => {
  let releases = 0;
  const bytes = await received((server) => {
    server.write([CONTENT], [{ bytes: CONTENT, release: () => void releases++ }]);
    server.destroy();
  });
  assert.ok(bytes.length <= SLICE_BYTES);
  assert.is(releases, 1);
});

test.run();
