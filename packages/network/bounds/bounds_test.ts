// What a connection may use of a node, from outside: a client that sends much, sends nothing, reads
// nothing, or is too large for its standing. Over sockets in memory and simulated time.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { Writer } from "@odradek/protocol/wire/writer";
import pino from "pino";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { allowAll } from "../context.ts";
import { Dispatch } from "../dispatch.ts";
import { Listener, type ListenerOptions } from "../listener.ts";
import { Echoes } from "../testing/echo.ts";
import { type MemorySocket, socketPair } from "../testing/memory_sockets.ts";
import { Admission, type ConnectionBounds } from "./admission.ts";
import { NodeBounds } from "./node_bounds.ts";
import { RateLimiter } from "./rate_limiter.ts";
import { RareLines } from "./rare_lines.ts";
import { Repeats } from "./repeats.ts";
import { ThreadBounds } from "./thread_bounds.ts";

const test = suite("bounds");
const KIB = 1024;
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

const OPEN: ConnectionBounds = {
  connectionsMax: 1000,
  listenerConnectionsMax: 1000,
  fromAddressMax: () => 1000,
  perSecondMax: 1e6,
  listenerPerSecondMax: 1e6,
};

interface Lines {
  readonly texts: string[];
  readonly logger: pino.Logger;
}

function lines(): Lines {
  const texts: string[] = [];
  const write = (line: string): void => void texts.push((JSON.parse(line) as { msg: string }).msg);
  return { texts, logger: pino({ level: "debug" }, { write }) };
}

function repeated(frame: Uint8Array, times: number): Uint8Array {
  const all = new Uint8Array(frame.length * times);
  for (let i = 0; i < times; i++) all.set(frame, i * frame.length);
  return all;
}

/** Work takes time: it has gone on a little whenever somebody looks. */
class WorkingClock extends SimulatedClock {
  #workedMs = 0;

  override monotonic(): number {
    return super.monotonic() + (this.#workedMs += 0.02);
  }
}

class Bench {
  readonly clock: SimulatedClock;
  readonly echoes = new Echoes();
  readonly lines = lines();
  readonly node: NodeBounds;
  readonly #listener: Listener;

  constructor(
    node = NodeBounds.of(),
    more: Partial<ListenerOptions> = {},
    clock = new SimulatedClock(),
  ) {
    this.node = node;
    this.clock = clock;
    const { lines: { logger }, echoes: { endpoints } } = this;
    const fatal = (bug: Error): never => {
      throw bug;
    };
    const bounds = new ThreadBounds(clock, logger, node);
    this.#listener = new Listener({
      name: "PLAINTEXT",
      securityProtocol: "PLAINTEXT",
      dispatch: new Dispatch({ endpoints, hooks: allowAll, logger, fatal }),
      limits: { requestBytesMax: 1_000_000, unknownBytesMax: 100, unreadBytesMax: 4 * KIB },
      idleMsMax: 30_000,
      clock,
      logger,
      shared: {
        bounds,
        admission: new Admission({
          bounds,
          clock,
          limits: () => OPEN,
          waitingMax: 5,
          threads: 1,
        }),
        index: 0,
        isInternal: false,
      },
      ...more,
    });
  }

  static async listening(
    node?: NodeBounds,
    more?: Partial<ListenerOptions>,
    clock?: SimulatedClock,
  ): Promise<Bench> {
    const bench = new Bench(node, more, clock);
    const close = (): Promise<void> => Promise.resolve();
    const listening = { address: { host: "", port: 0 }, close };
    await bench.#listener.listen({
      listen: () => Promise.resolve(listening),
      connect: () => Promise.reject(new Error("Nobody connects")),
    }, listening.address);
    return bench;
  }

  connect(): Client {
    const [near, far] = socketPair();
    const client = new Client(near, far);
    this.#listener.accept(far);
    return client;
  }

  async pass(ms: number): Promise<void> {
    await this.clock.runUntil(this.clock.monotonic() + ms);
    await turn();
  }
}

class Client {
  readonly #near: MemorySocket;
  readonly far: MemorySocket;
  answerBytes = 0;
  hasEnded = false;

  constructor(near: MemorySocket, far: MemorySocket) {
    this.#near = near;
    this.far = far;
    near.receive({
      received: (bytes) => void (this.answerBytes += bytes.length),
      drained: () => undefined,
      ended: () => void (this.hasEnded = true),
    });
  }

  async send(bytes: Uint8Array): Promise<void> {
    this.#near.write([bytes]);
    await turn();
  }

  get isPaused(): boolean {
    return this.far.isPaused;
  }
}

function echo(text: string, hold = 0): Uint8Array {
  const writer = new Writer();
  writer.int32(0);
  writer.int16(3);
  writer.int16(0);
  writer.int32(7);
  writer.int16(-1);
  writer.int16(text.length);
  writer.copy(new TextEncoder().encode(text));
  writer.int32(hold);
  writer.patchInt32(0, writer.length - 4);
  return writer.finishWhole();
}

/** The beginning of a frame of 900,000 bytes. */
function begun(bytes: number): Uint8Array {
  const frame = new Uint8Array(bytes);
  new DataView(frame.buffer).setInt32(0, 900_000);
  return frame;
}

test("A client that reads nothing is asked no more, and has to go", async () => {
  const bench = await Bench.listening(undefined, {
    limits: { requestBytesMax: 1e6, unreadBytesMax: KIB, stalledMsMax: 5000 },
  });
  const client = bench.connect();
  // The system takes nothing of what is written.
  Object.defineProperty(client.far, "pendingBytes", { value: 5000 });
  client.far.write = () => false;
  await client.send(echo("x".repeat(2000)));
  await client.send(echo("more"));
  assert.equal(bench.echoes.started, ["x".repeat(2000)]);
  assert.ok(client.isPaused);
  assert.is(bench.node.count("odradek.connection.queued.max.response.bytes"), 1);
  await bench.pass(20_000);
  assert.ok(client.hasEnded);
  assert.is(bench.node.count("odradek.connection.stalled.max.ms"), 1);
});

test("A connection without requests ends after connections.max.idle.ms, no other", async () => {
  const bench = await Bench.listening();
  const [silent, waiting] = [bench.connect(), bench.connect()];
  await waiting.send(echo("held", 1));
  await bench.pass(20_000);
  assert.not(silent.hasEnded);
  await bench.pass(30_000);
  assert.ok(silent.hasEnded);
  assert.not(waiting.hasEnded);
  assert.is(bench.node.count("connections.max.idle.ms"), 1);
});

test("A listener without connections sets no timers", async () => {
  const clock = new SimulatedClock();
  const schedule = clock.schedule.bind(clock);
  let timers = 0;
  clock.schedule = (ms, run) => {
    timers++;
    return schedule(ms, run);
  };
  const bench = await Bench.listening(undefined, undefined, clock);
  await bench.pass(60_000);
  assert.is(timers, 0);
  const client = bench.connect();
  await bench.pass(60_000);
  assert.ok(client.hasEnded, "it was idle for too long");
  const before = timers;
  await bench.pass(60_000);
  assert.is(timers, before);
});

test("Who must authenticate first may only send small requests until then", async () => {
  const login = { mechanisms: new Map(), failureDelayMs: 0, clock: new SimulatedClock() };
  const bench = await Bench.listening(undefined, { login });
  const client = bench.connect();
  await client.send(echo("x".repeat(200)));
  await turn();
  assert.ok(client.hasEnded);
  assert.is(bench.node.count("sasl.server.max.receive.size"), 1);
});

test("A TLS handshake on a plaintext listener is logged as that, not as a limit", async () => {
  const bench = await Bench.listening();
  await bench.connect().send(Uint8Array.fromHex("16030101"));
  assert.match(bench.lines.texts.join(), "TLS handshake on a plaintext connection");
  assert.is(bench.node.count("socket.request.max.bytes"), 0);
});

test("A request above socket.request.max.bytes is counted as that, and said once", async () => {
  const bench = await Bench.listening();
  for (let i = 0; i < 3; i++) await bench.connect().send(Uint8Array.fromHex("7fffffff"));
  assert.is(bench.node.count("socket.request.max.bytes"), 3);
  assert.is(bench.lines.texts.length, 1);
});

test("A client that sends thousands of requests at once lets others have their turns", async () => {
  const bench = await Bench.listening(undefined, undefined, new WorkingClock());
  const floods = [bench.connect(), bench.connect(), bench.connect()];
  const many = repeated(echo("flood"), 1000);
  for (const flood of floods) {
    await flood.send(many);
    assert.ok(flood.isPaused);
  }
  assert.ok(bench.echoes.started.length < 1000);
  const before = bench.echoes.started.length;
  await bench.connect().send(echo("other"));
  assert.is(bench.echoes.started[before], "other");
  await bench.pass(100);
  assert.is(bench.echoes.started.length, 3001);
  assert.not(floods.some(({ isPaused }) => isPaused));
});

test("Clients whose large requests come in small pieces take turns as well", async () => {
  const bench = await Bench.listening(undefined, undefined, new WorkingClock());
  const clients = Array.from({ length: 30 }, () => bench.connect());
  for (const client of clients) await client.send(begun(16 * KIB));
  for (let i = 0; i < 30; i++) {
    for (const client of clients) await client.send(new Uint8Array(16 * KIB));
  }
  assert.ok(clients.some(({ isPaused }) => isPaused));
  const other = bench.connect();
  await other.send(echo("other"));
  assert.ok(other.answerBytes > 0);
  await bench.pass(100);
  assert.not(clients.some(({ isPaused }) => isPaused));
});

test("A client that sends few requests at once is not behind all who send thousands", async () => {
  const bench = await Bench.listening(undefined, undefined, new WorkingClock());
  const many = repeated(echo("flood"), 1000);
  for (let i = 0; i < 20; i++) await bench.connect().send(many);
  const before = bench.echoes.started.length;
  await bench.connect().send(repeated(echo("few"), 5));
  await bench.pass(100);
  const { started } = bench.echoes;
  assert.is(started.length, 20_005);
  // Two turns later, where the others have 2000 requests carried out before all have gone on.
  assert.ok(started.lastIndexOf("few") - before < 200);
});

test("Clients that ask for many records at once get them one turn after another", async () => {
  const bench = await Bench.listening(undefined, undefined, new WorkingClock());
  const clients = Array.from({ length: 100 }, () => bench.connect());
  for (const client of clients) await client.send(echo("records"));
  const answered = (): number => clients.filter(({ answerBytes }) => answerBytes > 0).length;
  assert.is(bench.echoes.started.length, 100);
  assert.ok(answered() < 100);
  const other = bench.connect();
  await other.send(echo("other"));
  assert.ok(other.answerBytes > 0);
  await bench.pass(100);
  assert.is(answered(), 100);
});

test("RareLines says how many lines it has left out", () => {
  const clock = new SimulatedClock();
  const { texts, logger } = lines();
  const rare = new RareLines(clock, logger);
  const write = (): void => rare.write("kind", { level: "warn", fields: {}, text: "so" });
  for (let i = 0; i < 5; i++) write();
  rare.write("other", { level: "info", fields: {}, text: "else" });
  void clock.runUntil(10_000);
  assert.equal(texts, ["so", "else"]);
});

test("RareLines writes again after ten seconds", async () => {
  const clock = new SimulatedClock();
  const { texts, logger } = lines();
  const rare = new RareLines(clock, logger);
  for (let i = 0; i < 5; i++) rare.write("kind", { level: "warn", fields: {}, text: "so" });
  await clock.runUntil(10_000);
  rare.write("kind", { level: "warn", fields: {}, text: "so" });
  assert.equal(texts, ["so", "so (and 4 more since the last such line)"]);
});

test("Repeats count what says the same, and tell every ten seconds", async () => {
  const clock = new SimulatedClock();
  const repeats = new Repeats(clock);
  const told: string[] = [];
  const say = (line: string): void => {
    if (repeats.isNew(line, (count) => told.push(`${line} ${count} times`))) told.push(line);
  };
  for (const line of ["a", "b", "a", "a"]) say(line);
  assert.equal(told.splice(0), ["a", "b"]);
  await clock.runUntil(10_000);
  assert.equal(told.splice(0), ["a 2 times"]);
  for (const line of ["a", "b"]) say(line);
  assert.equal(told.splice(0), ["b"]);
  await clock.runUntil(20_000);
  assert.equal(told.splice(0), ["a 1 times"]);
  await clock.runUntil(30_000);
  say("a");
  assert.equal(told, ["a"]);
});

test("Pace lets a second's worth through after a rest, then one at a time", () => {
  const pace = new RateLimiter();
  for (let i = 0; i < 10; i++) {
    assert.is(pace.waitMs(0, 10), 0, `number ${i}`);
    pace.took(0, 10);
  }
  assert.is(pace.waitMs(0, 10), 100);
  assert.is(pace.waitMs(100, 10), 0);
  assert.ok(pace.waitMs(0, 0) > 0);
});

test.run();
