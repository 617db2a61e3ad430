// What a broker makes of it when the controller does not take it: it ends with a line that says
// what to do, or says so and tries again.

import { Fault, type NodeId, sleep, type Uuid } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ControllerLink } from "../cluster/controller_link.ts";
import { Lifecycle } from "./lifecycle.ts";

const test = suite("Lifecycle");

interface Troubles {
  readonly standstill?: (nowMs: number) => string | undefined;
  /** Directories that have failed. */
  readonly offline?: () => Promise<readonly Uuid[]>;
  readonly directoryFailureMs?: number;
  /** How long the controller takes. */
  readonly answerMs?: number;
  readonly isFenced?: (nowMs: number) => boolean;
}

/** Of a broker whose registrations are answered so, the last of them again and again. */
function bench(answers: readonly ErrorName[], troubles: Troubles = {}) {
  const { standstill = () => undefined, offline = () => Promise.resolve([]) } = troubles;
  const { directoryFailureMs = 30_000, answerMs = 0 } = troubles;
  const clock = new SimulatedClock();
  const lines: string[] = [];
  const stopping = new AbortController();
  const stop = (): void => stopping.abort();
  const left = [...answers];
  const asked: number[] = [];
  const halts: [ms: number, why: string][] = [];
  const ask = async () => {
    asked.push(clock.monotonic());
    if (answerMs > 0) await sleep(clock, answerMs);
    const error = left.length > 1 ? left.shift() : left[0];
    const { code: errorCode } = errors[error ?? "NONE"];
    const isFenced = troubles.isFenced?.(clock.monotonic()) ?? false;
    return { errorCode, brokerEpoch: 7n, isFenced };
  };
  const lifecycle = new Lifecycle({
    nodeId: 3 as NodeId,
    clusterId: "cluster",
    incarnationId: "AAAAAAAAQACAAAAAAAAAAw" as Uuid,
    rack: null,
    listeners: [],
    directoryIds: [],
    offlineDirectoryIds: offline,
    directoryFailureMs,
    halted: ({ message }) => void halts.push([clock.monotonic(), message]),
    cordonedDirectoryIds: () => undefined,
    previousBrokerEpoch: -1,
    heartbeatMs: 2000,
    registrationTimeoutMs: 60_000,
    sessionMs: 9000,
    controller: { ask } as unknown as ControllerLink,
    appliedEndOffset: () => 0,
    standstill: () => standstill(clock.monotonic()),
    registered: () => Promise.resolve(),
    clock,
    logger: {
      warn: (...words: unknown[]) => lines.push(String(words.at(-1))),
    } as never,
    signal: stopping.signal,
  });
  return { clock, lifecycle, lines, asked, halts, stop };
}

const FINAL: readonly (readonly [ErrorName, RegExp])[] = [
  ["INCONSISTENT_CLUSTER_ID", /its controllers belong to another cluster; check cluster\.id/],
  ["UNSUPPORTED_VERSION", /it does not support the cluster's finalized features; run the same ver/],
  ["INVALID_REGISTRATION", /its registration is invalid; see the controller's log for the reason/],
];

for (const [error, why] of FINAL) {
  test(`Lifecycle.join ends with a line where the cluster answers ${error}`, async () => {
    const { clock, lifecycle } = bench([error]);
    const failure = await clock.runFor(lifecycle.join()).catch((thrown: unknown) => thrown);
    assert.match(String(failure), `The controller rejected broker 3 (${error}): `);
    assert.match(String(failure), why);
  });
}

/** Rejections for so many ms, at one attempt every 50 ms. */
const duplicateFor = (ms: number): ErrorName[] =>
  Array(ms / 50).fill("DUPLICATE_BROKER_REGISTRATION");

test("Lifecycle.join waits silently for the session of its previous process to end", async () => {
  const { clock, lifecycle, lines } = bench([...duplicateFor(8500), "NONE"]);
  await clock.runFor(lifecycle.join());
  assert.equal([lifecycle.brokerEpoch, lines], [7, []]);
});

test("Lifecycle.join says that its number is taken, once, and goes on when it is not", async () => {
  const { clock, lifecycle, lines } = bench([...duplicateFor(12_000), "NONE"]);
  await clock.runFor(lifecycle.join());
  assert.is(lifecycle.brokerEpoch, 7);
  assert.equal(lines, [
    "Cannot register broker 3 yet: another running broker has the same id; stop it, or give " +
    "this broker a different node.id",
  ]);
});

test("Lifecycle.join says in the end that no controller leads, and where to look", async () => {
  const { clock, lifecycle } = bench(["NOT_CONTROLLER"]);
  const failure = await clock.runFor(lifecycle.join(), 70_000).catch((thrown: unknown) => thrown);
  assert.match(String(failure), /Cannot register broker 3: this node cannot reach an active contr/);
  assert.match(String(failure), /see the earlier log lines for TLS, authentication/);
});

test("Lifecycle.keepAlive is silent while a thread stands still, and no longer", async () => {
  const why = "thread reactor-0 has not moved for 2 s";
  const isStill = (nowMs: number) => nowMs > 3000 && nowMs < 15_000;
  const { clock, lifecycle, lines, asked, stop } = bench(
    ["NONE"],
    { standstill: (nowMs) => isStill(nowMs) ? why : undefined },
  );
  clock.schedule(18_000, stop);
  await clock.runFor(lifecycle.keepAlive());
  assert.equal(asked.map((ms) => Math.round(ms / 100) * 100), [2000, 15_000, 17_000]);
  assert.equal(lines, [`Heartbeat failed: ${why}`]);
});

test("a broker whose registration was removed or replaced logs that once", async () => {
  const stale = "STALE_BROKER_EPOCH";
  const { clock, lifecycle, lines, stop } = bench([stale, "NONE", stale]);
  clock.schedule(15_000, () => assert.equal(lines, []));
  clock.schedule(60_000, stop);
  await clock.runFor(lifecycle.keepAlive(), 70_000);
  assert.is(lines.length, 1);
  assert.match(lines.join(), /^The controller rejects the heartbeats of broker 3 .*restart/);
});

test("a broker that stays fenced logs why, once, and returns to the regular interval", async () => {
  const isFenced = (nowMs: number) => nowMs < 16_000 || nowMs > 18_000;
  const { clock, lifecycle, lines, asked, stop } = bench(["NONE"], { isFenced });
  clock.schedule(19_150, stop);
  await clock.runFor(lifecycle.keepAlive());
  assert.equal(asked.slice(0, 2), [2000, 2100]);
  assert.equal(asked.slice(-7), [10_900, 11_000, 13_000, 15_000, 17_000, 19_000, 19_100]);
  assert.is(lines.length, 1);
  assert.match(lines.join(), /^Broker 3 is still fenced after 9000 ms .* now at offset -1,/);
});

test("Lifecycle.beatSoon has the next heartbeat come at once, and no other", async () => {
  const { clock, lifecycle, asked, stop } = bench(["NONE"]);
  clock.schedule(2500, () => lifecycle.beatSoon());
  clock.schedule(7000, stop);
  await clock.runFor(lifecycle.keepAlive());
  assert.equal(asked, [2000, 2500, 4500, 6500]);
});

test("Lifecycle.beatSoon while a heartbeat is under way has another one follow", async () => {
  const { clock, lifecycle, asked, stop } = bench(["NONE"], { answerMs: 100 });
  clock.schedule(2050, () => lifecycle.beatSoon());
  clock.schedule(5000, stop);
  await clock.runFor(lifecycle.keepAlive());
  assert.equal(asked, [2000, 2100, 4200]);
});

test("a log directory that fails while the broker stops ends nothing", async () => {
  const { clock, lifecycle, halts, stop } = bench(["NONE"], {
    offline: () => Promise.reject(new Fault("network", "The other thread has stopped")),
  });
  stop();
  await clock.runFor(lifecycle.directoryFailed());
  assert.equal(halts, []);
});

for (const directoryFailureMs of [5000, 40_000]) {
  const name = `a broker ends that cannot tell of a failed directory for ${directoryFailureMs} ms`;
  test(name, async () => {
    const offline = () => Promise.resolve(["AAAAAAAAQACAAAAAAAAAAw" as Uuid]);
    const ends = async (answer: ErrorName) => {
      const { clock, lifecycle, halts, stop } = bench([answer], { offline, directoryFailureMs });
      clock.schedule(100_000, stop);
      void lifecycle.directoryFailed();
      await clock.runFor(lifecycle.keepAlive(), 200_000);
      return halts;
    };
    assert.equal(await ends("NONE"), []);
    const [halt, ...more] = await ends("NOT_CONTROLLER");
    assert.equal([halt?.[0], more], [directoryFailureMs, []]);
    assert.match(halt?.[1] ?? "", /log\.dir\.failure\.timeout\.ms/);
  });
}

test.run();
