// Attempts to connect end in time: by a limit that grows, for each address by itself.

import { type Address, Fault, seededRandom, type Transport, Unreached } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import net from "node:net";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { limitedTransport, setupTimeoutMs } from "./connecting.ts";
import { SimulatedNetwork } from "../testing/simulated_network.ts";
import { tcpTransport } from "../transport.ts";

const test = suite("connecting");

const LIMITS = { firstMs: 10_000, mostMs: 30_000 };
const ADDRESS = { host: "there", port: 1 };

/** A network that drops every packet until it is mended, and where a node listens. */
async function dropping() {
  const clock = new SimulatedClock();
  const random = seededRandom(1);
  const network = new SimulatedNetwork({ clock, random });
  await network.transport("there").listen(ADDRESS, () => undefined);
  network.sever(() => true);
  const transport = limitedTransport(network.transport("here"), { clock, random, limits: LIMITS });
  const tookMs = async (address: Address = ADDRESS): Promise<number> => {
    const beganMs = clock.monotonic();
    const failure = await clock.runFor(transport.connect(address).catch((error: unknown) => error));
    if (failure instanceof Fault) assert.match(failure.message, /no response within \d+ ms$/);
    return clock.monotonic() - beganMs;
  };
  return { network, tookMs, clock, transport };
}

test("limitedTransport gives each attempt longer, up to the most, until one succeeds", async () => {
  const { network, tookMs } = await dropping();
  const times = [await tookMs(), await tookMs(), await tookMs(), await tookMs()];
  const [first = 0, second = 0, ...more] = times;
  assert.ok(first >= 8000 && first <= 12_002, `${times}`);
  assert.ok(second >= 16_000 && second <= 24_002, `${times}`);
  for (const ms of more) assert.ok(ms >= 24_000 && ms <= 30_002, `${times}`);
  network.sever(() => false);
  assert.ok(await tookMs() < 100);
  network.sever(() => true);
  assert.ok(await tookMs() <= 12_002, "it counts from the last success");
});

test("limitedTransport gives up when it is told to, and that is no failure", async () => {
  const clock = new SimulatedClock();
  const transport: Transport = {
    listen: () => Promise.reject(new Error("not asked")),
    connect: (_, signal) =>
      new Promise((_, reject) => {
        signal?.addEventListener("abort", () => reject(new Fault("network", "was given up")));
      }),
  };
  const limited = limitedTransport(transport, { clock, random: seededRandom(1), limits: LIMITS });
  const stopping = new AbortController();
  const ended = limited.connect(ADDRESS, stopping.signal).catch((error: Error) => error.message);
  stopping.abort();
  assert.is(await clock.runFor(ended), "was given up");
  const reason = new Fault("in use", "The node is stopping");
  const tcp = limitedTransport(tcpTransport(), { clock, random: seededRandom(1), limits: LIMITS });
  const stopped = tcp.connect(ADDRESS, AbortSignal.abort(reason)).catch((error: unknown) => error);
  assert.is(await clock.runFor(stopped), reason);
});

test("a cancelled attempt ends at once on the simulated network, as with TCP", async () => {
  const { clock, transport } = await dropping();
  const stopping = new AbortController();
  const ended = transport.connect(ADDRESS, stopping.signal).catch((error: unknown) => error);
  stopping.abort();
  assert.instance(await clock.runFor(ended), Fault);
  assert.ok(clock.monotonic() < 100);
});

test("setupTimeoutMs is the first where it may not grow, as in Kafka", () => {
  const random = seededRandom(1);
  assert.is(setupTimeoutMs(5, { firstMs: 10_000, mostMs: 5000 }, random), 10_000);
  assert.is(setupTimeoutMs(0, { firstMs: 10_000, mostMs: 10_000 }, random), 10_000);
});

test("tcpTransport says that nobody listens", async () => {
  const server = net.createServer().listen(0, "127.0.0.1");
  await new Promise((resolve) => server.once("listening", resolve));
  const { port } = server.address() as net.AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  const refused = await tcpTransport().connect({ host: "127.0.0.1", port })
    .catch((error: unknown) => error) as Unreached;
  assert.ok(refused instanceof Unreached);
  assert.is(refused.why, "refused");
  assert.is(refused.message, `Cannot connect to 127.0.0.1:${port}: refused`);
});

test.run();
