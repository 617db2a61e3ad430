// Clients that mean harm, or behave as if they did: each part in a process of its own, so that what
// it costs is told apart from what it costs the node.
// `enemies.ts PART HOST PORT COUNT SEED TOPIC_ID PROTOCOL`.

import { connect, type Socket } from "node:net";
import { setPriority } from "node:os";
import { connect as connectTls } from "node:tls";
import { seededRandom, type Uuid } from "@odradek/base";
import { RequestHeader } from "@odradek/protocol/header";
import { apis } from "@odradek/protocol/messages/mod";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import { SaslAuthenticate } from "@odradek/protocol/messages/sasl_authenticate";
import { SaslHandshake } from "@odradek/protocol/messages/sasl_handshake";
import type { AnyApi } from "@odradek/protocol/schema/mod";
import { Writer } from "@odradek/protocol/wire/writer";
import { readSamples } from "../../fuzz/frames/messages.ts";
import { mutated } from "../../fuzz/mutation.ts";
import { fetchRequest } from "../bench/requests.ts";

interface Place {
  readonly host: string;
  readonly port: number;
  readonly protocol: Protocol;
}

/** What the listener speaks. To SASL nobody logs in but `readers`, who have a password. */
type Protocol = "PLAINTEXT" | "SSL" | "SASL_PLAINTEXT";

interface Task {
  readonly place: Place;
  readonly count: number;
  readonly seed: number;
  /** Of a topic with much in it. */
  readonly topicId: string;
}

/** How long what is held is held. */
const HOLD_MS = 8000;
const TOGETHER = 40;
const CHUNK = new Uint8Array(256 * 1024);
const FRAME_BYTES = 100_000_000;

type Part = (task: Task) => Promise<string>;

const PARTS: Readonly<Record<string, Part>> = {
  frames,
  halves,
  known,
  readers,
  churn,
  pipeline,
  handshakes,
};

/** Undefined: it was refused, or turned away at once. */
function open({ host, port, protocol }: Place): Promise<Socket | undefined> {
  if (protocol !== "SSL") return openPlain({ host, port });
  return new Promise((resolve) => {
    // Who the node is does not matter to them.
    const socket = connectTls({ host, port, rejectUnauthorized: false });
    socket.once("secureConnect", () => resolve(socket));
    socket.on("error", () => resolve(undefined));
  });
}

function openPlain({ host, port }: Omit<Place, "protocol">): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, noDelay: true });
    socket.once("connect", () => resolve(socket));
    // What becomes of a connection later is the node's to decide.
    socket.on("error", () => resolve(undefined));
  });
}

function frameOf(api: AnyApi, version: number, body: Uint8Array): Uint8Array {
  const writer = new Writer();
  writer.int32(0);
  const header = {
    requestApiKey: api.key,
    requestApiVersion: version,
    correlationId: 1,
    clientId: "x",
  };
  RequestHeader.codec(api.requestHeaderVersion(version)).write(writer, header);
  writer.copy(body);
  writer.patchInt32(0, writer.length - 4);
  return writer.finishWhole();
}

/** Frames of every API, damaged: some ask for what makes sense, most close their connection. */
async function frames({ place, count, seed }: Task): Promise<string> {
  const random = seededRandom(seed);
  const requests = (await readSamples()).filter(({ vector }) => vector.type === "request");
  const sound = requests.flatMap(({ vector: { apiKey, version }, bytes }) => {
    const api = apis.get(apiKey ?? -1);
    return api === undefined ? [] : [frameOf(api, version, bytes)];
  });
  let [sent, connections] = [0, 0];
  const one = async (): Promise<void> => {
    while (sent < count) {
      const socket = await open(place);
      if (socket === undefined) continue;
      connections++;
      socket.resume();
      const ended = new Promise<void>((resolve) => socket.once("close", () => resolve()));
      for (let i = 0; i < 20 && sent < count && socket.writable; i++) {
        sent++;
        socket.write(mutated(sound[random.below(sound.length)] as Uint8Array, random));
        await new Promise(setImmediate);
      }
      socket.end();
      const late = setTimeout(() => socket.destroy(), 500);
      await ended;
      clearTimeout(late);
    }
  };
  await Promise.all(Array.from({ length: TOGETHER }, one));
  return `${sent} frames on ${connections} connections`;
}

/** Each begins a frame of 100 MB, sends half of it, as far as it is taken, and holds on. */
function halves(task: Task): Promise<string> {
  return holdHalves(task, NONE);
}

/** As `halves`, but each asks something first, and has its answer. */
function known(task: Task): Promise<string> {
  const software = { clientSoftwareName: "x", clientSoftwareVersion: "1" };
  return holdHalves(task, frameOf(ApiVersions, 3, ApiVersions.request.encode(software, 3)));
}

const NONE = new Uint8Array(0);

async function holdHalves({ place, count }: Task, greeting: Uint8Array): Promise<string> {
  let [open_, taken] = [0, 0];
  const sockets: Socket[] = [];
  const head = new Uint8Array(14);
  const view = new DataView(head.buffer);
  view.setInt32(0, FRAME_BYTES);
  // Produce, in a version that there is.
  view.setInt16(4, 0);
  view.setInt16(6, 9);
  const stuff = (socket: Socket): void => {
    let left = FRAME_BYTES / 2;
    const more = (): void => {
      while (left > 0 && socket.writable) {
        left -= CHUNK.length;
        if (!socket.write(CHUNK)) return;
      }
    };
    socket.on("drain", more);
    socket.write(head);
    more();
  };
  for (let i = 0; i < count; i += TOGETHER) {
    const some = await Promise.all(Array.from({ length: TOGETHER }, () => open(place)));
    await Promise.all(some.map(async (socket) => {
      if (socket === undefined) return;
      open_++;
      sockets.push(socket);
      socket.resume();
      if (greeting.length > 0) {
        socket.write(greeting);
        await new Promise((resolve) => socket.once("data", resolve).once("close", resolve));
      }
      stuff(socket);
    }));
  }
  await hold();
  for (const socket of sockets) {
    taken += socket.bytesWritten;
    socket.destroy();
  }
  return `${open_} connections, ${(taken / 1e6).toFixed(0)} MB handed over`;
}

/** Each asks for a megabyte a hundred times, and reads nothing. */
async function readers({ place, count, topicId }: Task): Promise<string> {
  const request = fetchRequest(topicId as Uuid, { bytesMax: 1_000_000, maxWaitMs: 0 });
  request.setPartition(0);
  request.setFetchOffset(0);
  const sockets = (await Promise.all(Array.from({ length: count }, () => open(place))))
    .filter((socket) => socket !== undefined);
  if (place.protocol === "SASL_PLAINTEXT") await Promise.all(sockets.map(logIn));
  for (const socket of sockets) {
    socket.pause();
    for (let i = 0; i < 100; i++) socket.write(request.frame.slice());
  }
  await hold();
  for (const socket of sockets) socket.destroy();
  return `${sockets.length} connections, ${sockets.length * 100} MB asked for`;
}

/** As `hostile/main.ts` has configured the node. */
async function logIn(socket: Socket): Promise<void> {
  for (const frame of [HANDSHAKE, AUTHENTICATE]) {
    socket.write(frame);
    await new Promise((resolve) => socket.once("data", resolve).once("close", resolve));
  }
}

const BY_PASSWORD = SaslHandshake.request.encode({ mechanism: "PLAIN" }, 1);
const HANDSHAKE = frameOf(SaslHandshake, 1, BY_PASSWORD);
const AUTHENTICATE = frameOf(
  SaslAuthenticate,
  2,
  SaslAuthenticate.request.encode({ authBytes: Buffer.from("\0reader\0secret") }, 2),
);

/** The beginning of a ClientHello: a record of 512 bytes, of which 100 come. */
const HALF_HELLO = [0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3, ...new Array<number>(100).fill(7)];

/** Each begins to log in, or to speak TLS, and holds on in the middle. */
async function handshakes({ place, count }: Task): Promise<string> {
  const half = place.protocol === "SSL" ? HALF_HELLO : [...HANDSHAKE, ...AUTHENTICATE.slice(0, 20)];
  const sockets: Socket[] = [];
  for (let i = 0; i < count; i += TOGETHER) {
    const some = await Promise.all(Array.from({ length: TOGETHER }, () => openPlain(place)));
    for (const socket of some) {
      if (socket === undefined) continue;
      sockets.push(socket);
      socket.resume();
      socket.write(Uint8Array.from(half));
    }
  }
  await hold();
  const open_ = sockets.filter((socket) => socket.readyState === "open").length;
  for (const socket of sockets) socket.destroy();
  return `${sockets.length} connections, ${open_} open after ${HOLD_MS / 1000} s`;
}

async function churn({ place, count }: Task): Promise<string> {
  let [done, refused] = [0, 0];
  const one = async (): Promise<void> => {
    while (done < count) {
      done++;
      const socket = await openPlain(place);
      if (socket === undefined) refused++;
      else socket.resetAndDestroy();
    }
  };
  await Promise.all(Array.from({ length: TOGETHER }, one));
  return `${done} connections, ${refused} refused`;
}

/** A gigabyte of small requests at once, of whose answers nothing is read. */
async function pipeline({ place, count }: Task): Promise<string> {
  const body = ApiVersions.request.encode({
    clientSoftwareName: "x".repeat(4000),
    clientSoftwareVersion: "1",
  }, 3);
  const frame = frameOf(ApiVersions, 3, body);
  const chunk = Buffer.concat(Array.from({ length: 64 }, () => frame));
  const socket = await open(place);
  if (socket === undefined) return "refused";
  socket.pause();
  const endMs = Date.now() + HOLD_MS * 2;
  let sent = 0;
  while (sent < count && Date.now() < endMs && socket.writable) {
    sent += chunk.length;
    if (socket.write(chunk)) continue;
    await Promise.race([
      new Promise((resolve) => socket.once("drain", resolve)),
      new Promise((resolve) => setTimeout(resolve, Math.max(endMs - Date.now(), 0))),
    ]);
  }
  const taken = socket.bytesWritten;
  socket.destroy();
  return `${(taken / 1e6).toFixed(0)} of ${(count / 1e6).toFixed(0)} MB taken`;
}

function hold(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, HOLD_MS));
}

const [part = "", host = "", ...numbers] = process.argv.slice(2);
const [port = "", count = "", seed = "", topicId = "", protocol = "PLAINTEXT"] = numbers;
const run = PARTS[part];
if (run === undefined) throw new Error(`No part ${part}: ${Object.keys(PARTS).join(", ")}`);
setPriority(10);
console.log(
  await run({
    place: { host, port: Number(port), protocol: protocol as Protocol },
    count: Number(count),
    seed: Number(seed),
    topicId,
  }),
);
process.exit(0);
