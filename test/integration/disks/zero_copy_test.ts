// Responses that a real socket sends from a real file with sendfile.
// Runs in test:full.

import { join } from "node:path";
import { type DataFile, type Lease, type Socket, seededRandom, systemClock } from "@odradek/base";
import { diskFiles } from "@odradek/log/disk/files";
import { inTemporaryDirectory, until } from "@odradek/log/testing/temporary";
import { tcpTransport } from "@odradek/network/transport";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("zero-copy responses");

const CONTENT = Buffer.alloc(12_000_000, seededRandom(1).bytes(10_007));
const HAS_SENDFILE = process.platform === "linux";

interface World {
  readonly file: DataFile;
  readonly server: Socket;
  readonly client: Socket;
  /** Leases a range of the file, and counts what `sendTo` sends of it. */
  lease(position: number, length: number, isZeroCopy?: boolean): Lease;
  readonly counts: { sent: number; stops: number; leased: number };
}

/** Returns what the client has read when the connection has ended. */
async function received(use: (world: World) => Promise<void> | void): Promise<Buffer> {
  const pieces: Uint8Array[] = [];
  await inTemporaryDirectory(async (directory) => {
    const files = diskFiles({ clock: systemClock });
    const file = await files.open(join(directory, "file"), { create: true });
    file.write([CONTENT], 0);
    const transport = tcpTransport();
    const accepted = Promise.withResolvers<Socket>();
    const listening = await transport.listen({ host: "127.0.0.1", port: 0 }, accepted.resolve);
    const client = await transport.connect(listening.address);
    const server = await accepted.promise;
    const keep = (bytes: Uint8Array): void => void pieces.push(bytes.slice());
    const ends = [client, server].map(
      (socket) =>
        new Promise((ended) => socket.receive({ received: keep, drained: () => undefined, ended })),
    );
    const counts = { sent: 0, stops: 0, leased: 0 };
    const lease: World["lease"] = (position, length, isZeroCopy = true) =>
      counted(Object.assign(file.view(position, length), { isZeroCopy }), counts);
    try {
      await use({ file, server, client, lease, counts });
      await Promise.all(ends);
      assert.is(counts.leased, 0);
    } finally {
      server.destroy();
      await listening.close();
      await file.close();
    }
  });
  return Buffer.concat(pieces);
}

function counted(lease: Lease, counts: World["counts"]): Lease {
  counts.leased++;
  return {
    bytes: lease.bytes,
    isZeroCopy: lease.isZeroCopy === true,
    sendTo(socketFd, start, length) {
      const sent = lease.sendTo?.(socketFd, start, length);
      counts.sent += sent ?? 0;
      if (sent !== length) counts.stops++;
      return sent;
    },
    release() {
      counts.leased--;
      lease.release();
    },
  };
}

function respond(server: Socket, leases: readonly Lease[]): void {
  const parts = leases.flatMap(({ bytes }) => [Buffer.from("head"), bytes]);
  server.write([...parts, Buffer.from("tail")], leases);
}

function expected(ranges: readonly (readonly [number, number])[]): Buffer {
  const parts = ranges.flatMap(([at, length]) => [
    Buffer.from("head"),
    CONTENT.subarray(at, at + length),
  ]);
  return Buffer.concat([...parts, Buffer.from("tail")]);
}

test("responses of random ranges arrive whole and in order", async () => {
  const random = seededRandom(2);
  const below = (limit: number): number => random.below(limit);
  const responses = Array.from({ length: 30 }, () =>
    Array.from({ length: 1 + below(5) }, () => [below(9e6), 2 + below(2 ** below(22))] as const),
  );
  const bytes = await received(async ({ server, lease, counts }) => {
    for (const ranges of responses) {
      respond(
        server,
        ranges.map(([position, length]) => lease(position, length)),
      );
      server.write([Buffer.from("small")]);
      if (below(2) === 0) await until(() => server.pendingBytes === 0, "all is sent");
    }
    await until(() => server.pendingBytes === 0, "all is sent");
    assert.is(counts.sent > 1e6, HAS_SENDFILE);
    server.close();
  });
  const all = responses.flatMap((ranges) => [expected(ranges), Buffer.from("small")]);
  assert.ok(bytes.equals(Buffer.concat(all)));
});

test("a full socket keeps the lease, and continues when the client reads", async () => {
  const bytes = await received(async ({ server, client, lease, counts }) => {
    client.pause();
    respond(server, [lease(1, 11_000_000)]);
    await until(() => counts.stops > 0, "the socket is full");
    assert.ok(server.pendingBytes > 0);
    assert.is(counts.leased, 1);
    server.close();
    client.resume();
  });
  assert.ok(bytes.equals(expected([[1, 11_000_000]])));
});

test("a lease that does not allow it is copied", async () => {
  const bytes = await received(({ server, lease, counts }) => {
    respond(server, [lease(5, 200_000, false)]);
    assert.is(counts.sent, 0);
    server.close();
  });
  assert.ok(bytes.equals(expected([[5, 200_000]])));
});

test("the rest of a file that is closed meanwhile is sent from the mapping", async () => {
  const bytes = await received(async ({ file, server, lease, counts }) => {
    respond(server, [lease(0, 3_000_000)]);
    await file.close();
    await until(() => server.pendingBytes === 0, "all is sent");
    assert.ok(counts.sent < 3_000_000);
    // It is copied in whole slices.
    assert.ok(counts.stops <= 8, `${counts.stops}`);
    server.close();
  });
  assert.ok(bytes.equals(expected([[0, 3_000_000]])));
});

test("a file is sent from the mapping while another thread appends to it", async () => {
  const bytes = await received(async ({ file, server, lease, counts }) => {
    const staged = file.stage([CONTENT.subarray(0, 200_000)]);
    respond(server, [lease(0, 200_000)]);
    assert.is(counts.sent, 0);
    await staged;
    server.close();
  });
  assert.ok(bytes.equals(expected([[0, 200_000]])));
});

test("destroying the socket stops a response and releases its lease", async () => {
  const bytes = await received(({ server, lease }) => {
    respond(server, [lease(0, 3_000_000)]);
    server.destroy();
  });
  assert.ok(bytes.length < 1_000_000);
});

test("small responses keep their order while the socket is full", async () => {
  const part = (i: number): Uint8Array => CONTENT.subarray(i * 10_000, (i + 1) * 10_000);
  const bytes = await received(({ server, client }) => {
    client.pause();
    for (let i = 0; i < 1200; i++) server.write([part(i)]);
    assert.ok(server.pendingBytes > 0);
    server.close();
    client.resume();
  });
  assert.ok(bytes.equals(CONTENT));
});

test.run();
