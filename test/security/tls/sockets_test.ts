// Connections under TLS behave as those without: all bytes arrive in order, a slow peer is
// noticed, and leases end.

import { readFile } from "node:fs/promises";
import net from "node:net";
import { type Lease, type Receiver, type Socket, systemClock } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  acceptTls,
  HandshakeFailed,
  type TlsMaterial,
  tlsConnecting,
} from "@odradek/network/security/tls/mod";
import { current, TESTDATA, withEachTls } from "./transports.ts";

const all = suite("tls/sockets");
const test = withEachTls(all);

const text = (name: string): Promise<string> => readFile(new URL(name, TESTDATA), "utf8");
const server = await text("server.pem");
const MATERIAL: TlsMaterial = {
  key: server,
  certificates: server,
  trusted: await text("ca.pem"),
  protocols: ["TLSv1.2", "TLSv1.3"],
  ciphers: [],
  clientAuth: "none",
};

interface Pair extends AsyncDisposable {
  readonly near: Socket;
  readonly far: Socket;
}

async function connected(): Promise<Pair> {
  const transport = current.transport;
  const accepted = Promise.withResolvers<Socket>();
  const listening = await transport.listen({ host: "127.0.0.1", port: 0 }, (socket) =>
    accepted.resolve(acceptTls(socket, MATERIAL)),
  );
  const connecting = tlsConnecting(transport, () => ({ ...MATERIAL, checksHost: true }));
  const near = await connecting.connect(listening.address);
  const far = await accepted.promise;
  return {
    near,
    far,
    async [Symbol.asyncDispose]() {
      near.destroy();
      far.destroy();
      await listening.close();
    },
  };
}

/** Checks that bytes count up from 0, and tells when so many have come. */
function counting(bytesMax: number): Receiver & { readonly done: Promise<void> } {
  const { promise: done, resolve, reject } = Promise.withResolvers<void>();
  let count = 0;
  return {
    done,
    received(bytes) {
      for (const byte of bytes) {
        if (byte !== (count++ & 0xff)) return reject(new Error(`Wrong at byte ${count - 1}`));
      }
      if (count === bytesMax) resolve();
    },
    drained: () => undefined,
    ended: () => reject(new Error(`Ended after ${count} bytes`)),
  };
}

test("whatever is written arrives in order, in both directions", async () => {
  await using pair = await connected();
  // Sizes around a record and a slice, alone and together.
  const sizes = [1, 60, 16_383, 16_384, 16_385, 131_072, 200_000, 0, 5, 1_000_000, 3];
  const total = 3 * sizes.reduce((sum, size) => sum + size, 0);
  const ways = [
    [pair.near, pair.far],
    [pair.far, pair.near],
  ] as const;
  await Promise.all(
    ways.map(async ([from, to]) => {
      const receiver = counting(total);
      to.receive(receiver);
      let next = 0;
      const part = (size: number) => new Uint8Array(size).map(() => next++ & 0xff);
      for (const size of sizes) from.write([part(size)]);
      from.write(sizes.map(part));
      for (const size of sizes) from.write([part(size)]);
      await receiver.done;
    }),
  );
});

test("what a client does not read is pending, and its lease ends with the connection", async () => {
  await using pair = await connected();
  const { near, far } = pair;
  const bytes = new Uint8Array(32 * 1024 * 1024);
  let isReleased = false;
  const lease: Lease = { bytes, release: () => void (isReleased = true) };
  const ended = new Promise<void>((resolve) => {
    far.receive({ received: () => undefined, drained: () => undefined, ended: () => resolve() });
  });
  assert.not(far.write([bytes], [lease]));
  await new Promise((resolve) => systemClock.schedule(50, () => resolve(undefined)));
  assert.ok(far.pendingBytes > 1024 * 1024, `${far.pendingBytes} bytes are pending`);
  assert.not(isReleased);
  assert.is(far.handOver?.(), undefined);
  near.destroy();
  await ended;
  assert.ok(isReleased);
});

test("an owner that waits for pending bytes is released when the socket is destroyed", async () => {
  await using pair = await connected();
  const { far } = pair;
  const ended = new Promise((resolve) => {
    const ignore = () => undefined;
    far.receive({ received: ignore, drained: ignore, ended: () => resolve(far.pendingBytes) });
  });
  far.write([new Uint8Array(32 * 1024 * 1024)]);
  const bytes = new Uint8Array(0);
  await new Promise<void>((resolve) => {
    const release = (): void =>
      far.pendingBytes > 0 ? void far.write([bytes], [{ bytes, release }]) : resolve();
    release();
    far.destroy();
  });
  assert.is(await ended, 0);
});

test("a client without TLS may be gone before it is told", async () => {
  const refused = Promise.withResolvers<unknown>();
  const listening = await current.transport.listen({ host: "127.0.0.1", port: 0 }, (socket) => {
    acceptTls(socket, MATERIAL).then(refused.resolve, refused.resolve);
  });
  const client = net.connect(listening.address.port, "127.0.0.1", () => {
    client.write("GET / HTTP/1.1\r\n\r\n");
    client.resetAndDestroy();
  });
  // An unhandled error would end this process, as it would a node.
  assert.instance(await refused.promise, HandshakeFailed);
  await listening.close();
});

all.run();
