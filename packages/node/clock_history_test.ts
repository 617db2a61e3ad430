// The ages of timestamps across restarts of a node whose clock steps.

import { ageOf, ClockWatch } from "@odradek/base";
import { SimulatedLog } from "@odradek/log/testing/simulated_log";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ClockHistoryFile } from "./clock_history.ts";

const test = suite("node/clock_history");

const [HOUR, DAY, YEAR] = [3_600_000, 86_400_000, 365 * 86_400_000];
const START = Date.UTC(2030, 0, 1);
const PATH = "/metadata/.odradek_clock_steps";

async function machine() {
  const log = new SimulatedLog();
  const { clock } = log;
  await log.settle(log.files.makeDirectory("/metadata"));
  const warnings: string[] = [];
  let offsetMs = START;
  const now = (): number => Math.round(clock.monotonic()) + offsetMs;
  let watch: ClockWatch;
  let file: ClockHistoryFile;
  const start = async (): Promise<void> => {
    watch = new ClockWatch({ now, monotonic: () => clock.monotonic() });
    const logger = { warn: (line: unknown) => void warnings.push(String(line)) };
    const options = { watch, directory: "/metadata", files: log.files, clock, logger };
    file = await log.settle(ClockHistoryFile.open(options));
  };
  await start();
  return {
    ...{ log, warnings, start },
    stop: () => log.settle(file.close()),
    pass: (ms: number) => clock.runUntil(clock.monotonic() + ms),
    setClock: (ms: number) => void (offsetMs += ms),
    step: (ms: number): void => {
      watch.check();
      offsetMs += ms;
      watch.check();
    },
    ageHours: (timestamp: number) =>
      Math.round(ageOf(timestamp, { now: now(), clockHistory: watch.check() }) / HOUR),
  };
}

test("a restart after a step forward makes nothing older", async () => {
  const { step, pass, start, stop, setClock, ageHours } = await machine();
  step(YEAR);
  await pass(1000);
  // The first process is killed.
  await start();
  assert.is(ageHours(START - DAY), 24);
  await stop();
  await pass(DAY);
  await start();
  assert.is(ageHours(START - DAY), 48);
  await stop();
  setClock(-YEAR);
  await start();
  assert.equal([START - DAY, START + YEAR + 1000].map(ageHours), [48, 24]);
});

test("a step back that is corrected while the node is down does not count twice", async () => {
  const { step, pass, start, stop, setClock, ageHours } = await machine();
  await pass(40 * DAY);
  step(-30 * DAY);
  await stop();
  setClock(30 * DAY);
  await start();
  assert.is(ageHours(START), 40 * 24);
});

test("records age on a machine that starts in 1970 every day", async () => {
  const { step, pass, start, stop, setClock, ageHours } = await machine();
  for (let day = 0; day < 10; day++) {
    await stop();
    setClock(-START - day * DAY);
    await start();
    step(START + day * DAY);
    await pass(DAY);
  }
  assert.is(ageHours(START - DAY), 10 * 24);
});

test("there is no file without a step, and a damaged one is reported", async () => {
  const { log, warnings, start, stop, ageHours } = await machine();
  await stop();
  assert.is(await log.settle(log.files.readWhole(PATH)), undefined);
  for (const text of ["{", "null", '{"firstMs":1,"wallMs":1,"history":[null]}']) {
    await log.settle(log.files.writeWhole(PATH, new TextEncoder().encode(text)));
    await start();
    assert.match(warnings.pop() ?? "", /^Ignoring/);
    assert.is(ageHours(START - DAY), 24);
  }
});

test.run();
