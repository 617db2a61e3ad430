// Every way by which mapped bytes leave a node survives a page that cannot be loaded. Truncating
// the file has the same effect on a mapping as a failed disk, and needs no privileges.
// Runs in test:full.

import { readFileSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { Fault, type Lease, type Socket, systemClock } from "@odradek/base";
import { isMapped } from "@odradek/base/mapped_memory";
import { diskFiles } from "@odradek/log/disk/files";
import { ForeignWindows } from "@odradek/log/disk/foreign_windows";
import { copyMapped, copyThroughPipe } from "@odradek/native/files/copy";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { localSockets } from "@odradek/network/local/sockets";
import { acceptTls, type TlsMaterial, tlsConnecting } from "@odradek/network/security/tls/mod";
import { nativeTls } from "@odradek/native/tls/engines";
import { nativeTransport } from "@odradek/network/transport";
import { Writer } from "@odradek/protocol/wire/writer";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("mapped bytes");

/** More than a socket takes at once, so that most of it is sent long after the write. */
const FILE_BYTES = 24 << 20;
const content = Buffer.alloc(
  FILE_BYTES,
  Uint8Array.from({ length: 251 }, (_, i) => i),
);

/** Passes a view of a whole file, and a function that makes its pages unreadable. */
function withView(use: (lease: Lease, fail: () => void) => Promise<void> | void): Promise<void> {
  return inTemporaryDirectory(async (directory) => {
    const files = diskFiles({ clock: systemClock });
    const file = await files.open(join(directory, "file"), { create: true });
    file.write([content], 0);
    const lease = file.view(0, FILE_BYTES);
    try {
      await use(lease, () => truncateSync(file.path, 0));
    } finally {
      lease.release();
      await file.close();
    }
  });
}

const isDiskFault = (error: unknown): boolean => error instanceof Fault && error.kind === "disk";

for (const [name, copy] of Object.entries({ copyMapped, copyThroughPipe })) {
  test(`${name} copies, and throws Fault for a page that cannot be loaded`, () =>
    withView(({ bytes }, fail) => {
      const [source, target] = [bytes.subarray(7, 300_007), new Uint8Array(300_003).subarray(3)];
      copy(source, target);
      assert.ok(content.subarray(7, 300_007).equals(target));
      fail();
      assert.throws(() => copy(source, target), isDiskFault);
    }));
}

test("a response does not copy a few mapped bytes, also of another thread", () =>
  withView(({ bytes, place }, fail) => {
    assert.ok(place);
    const windows = new ForeignWindows();
    const views = [bytes, windows.view(place)].map((view) => view.subarray(0, 100));
    fail();
    for (const view of views) {
      const writer = new Writer();
      writer.int32(1);
      writer.refer(view);
      assert.equal(writer.finish().map(isMapped), [false, true]);
    }
    windows.letGo(place.window);
  }));

const pem = (name: string): string =>
  readFileSync(new URL(`../../../packages/network/testdata/tls/${name}`, import.meta.url), "utf8");
const MATERIAL: TlsMaterial = {
  key: pem("server.pem"),
  certificates: pem("server.pem"),
  trusted: pem("ca.pem"),
  protocols: ["TLSv1.3"],
  ciphers: [],
  clientAuth: "none",
};

async function connect(protocol: string) {
  if (protocol === "local") {
    const [client, server] = localSockets();
    return { client, server, close: () => Promise.resolve(client.destroy()) };
  }
  const isTls = protocol.startsWith("TLS");
  const engines = protocol === "TLS engine" ? nativeTls(assert.unreachable) : undefined;
  const transport = nativeTransport({ tls: engines });
  const accepted = Promise.withResolvers<Socket>();
  const listening = await transport.listen({ host: "127.0.0.1", port: 0 }, (socket) =>
    accepted.resolve(isTls ? acceptTls(socket, MATERIAL) : socket),
  );
  const tls = tlsConnecting(transport, () => ({ ...MATERIAL, checksHost: true }));
  const client = await (isTls ? tls : transport).connect(listening.address);
  const server = await accepted.promise;
  const close = async (): Promise<void> => {
    client.destroy();
    server.destroy();
    await listening.close();
  };
  return { client, server, close };
}

/** Resolves with the number of correct bytes when all have arrived or the connection has ended. */
function receive(socket: Socket): Promise<number> {
  const { promise, resolve, reject } = Promise.withResolvers<number>();
  let count = 0;
  socket.receive({
    received(bytes) {
      const isCorrect = content.subarray(count, count + bytes.length).equals(bytes);
      if (!isCorrect) reject(new Error(`Wrong bytes after ${count}`));
      count += bytes.length;
      if (count === FILE_BYTES) resolve(count);
    },
    drained: () => undefined,
    ended: () => resolve(count),
  });
  return promise;
}

for (const protocol of ["TCP", "TLS", "TLS engine", "local"]) {
  for (const failure of ["never", "before the write", "while the client is slow"]) {
    // A local socket copies everything at once.
    if (protocol === "local" && failure === "while the client is slow") continue;
    test(`a ${protocol} socket sends mapped bytes that fail ${failure}`, () =>
      withView(async (lease, fail) => {
        const { client, server, close } = await connect(protocol);
        try {
          void receive(server);
          if (failure === "before the write") fail();
          server.write([content.subarray(0, 10), lease.bytes.subarray(10)], [lease]);
          if (failure === "while the client is slow") fail();
          assert.is((await receive(client)) === FILE_BYTES, failure === "never");
        } finally {
          await close();
        }
      }));
  }
}

test.run();
