// What the proxy does to frames: it passes on all of them unchanged, or ends within one.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { freePort } from "../../../harness/ports.ts";
import { strike } from "./faults.ts";
import { FaultyProxy } from "./faulty_proxy.ts";
import { FrameWalk } from "./frame_walk.ts";

const test = suite("clients/faulty_proxy");

function frameOf(length: number): Buffer {
  const frame = Buffer.alloc(4 + length, "x");
  frame.writeInt32BE(length);
  return frame;
}

test("FrameWalk finds a place within a frame, however the bytes come", () => {
  for (let seed = 0; seed < 200; seed++) {
    const random = seededRandom(seed);
    const frames = Array.from({ length: 20 }, () => frameOf(1 + random.below(50)));
    const stream = Buffer.concat(frames);
    const ends = new Set([0]);
    let end = 0;
    for (const { length } of frames) ends.add((end += length));
    const walk = new FrameWalk();
    for (let from = 0; from < stream.length;) {
      const piece = stream.subarray(from, from + 1 + random.below(70));
      const some = walk.within(piece);
      if (some === undefined) assert.ok(piece.length === 1 || ends.has(from + piece.length - 1));
      else {
        assert.ok(some > 0 && some < piece.length, `seed ${seed}`);
        assert.not(ends.has(from + some), `seed ${seed}: ${from} + ${some}`);
      }
      from += piece.length;
    }
  }
});

test("FaultyProxy passes frames on, delays them, and ends within one", async () => {
  const echo = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.pipe(socket);
  });
  echo.listen(0, "127.0.0.1");
  await once(echo, "listening");
  const port = await freePort();
  const broker = (echo.address() as AddressInfo).port;
  await using proxy = await FaultyProxy.start({ port, broker });
  const client = connect({ port, host: "127.0.0.1" });
  client.write(frameOf(100));
  assert.equal(await read(client, 104), frameOf(100));
  const [connection] = proxy.connections;
  const beganMs = performance.now();
  connection?.answers.delay(100);
  client.write(frameOf(100));
  assert.equal(await read(client, 104), frameOf(100));
  assert.ok(performance.now() - beganMs >= 99);
  let truncated = 0;
  connection?.answers.truncate(() => truncated++);
  client.write(frameOf(100));
  const rest = await read(client, 104);
  assert.ok(rest.length > 0 && rest.length < 104, `${rest.length}`);
  assert.is(truncated, 1);
  echo.close();
});

/** So many bytes, or fewer if the connection ends before. */
async function read(socket: Socket, length: number): Promise<Buffer> {
  let bytes = Buffer.alloc(0);
  while (bytes.length < length) {
    const piece = socket.read() as Buffer | null;
    if (piece !== null) bytes = Buffer.concat([bytes, piece]);
    else if (socket.readableEnded || socket.destroyed) break;
    else await Promise.race([once(socket, "readable"), once(socket, "close")]);
  }
  return bytes;
}

test("strike cuts a connection each time, and repeats itself for a seed", () => {
  const twice = [1, 2].map(() => {
    const random = seededRandom(7);
    return Array.from({ length: 50 }, () => strike(random, 5));
  });
  assert.equal(twice[0], twice[1]);
  assert.ok(twice[0]?.every((faults) => faults.includes("cut")));
  assert.ok(twice[0]?.flat().includes("truncate"));
  assert.equal(strike(seededRandom(7), 0), []);
});

test.run();
