// What a stop in order leaves for the next start counts for that one alone.

import { seededRandom } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedDisk } from "../testing/simulated_disk.ts";
import { type LastIncarnation, readClosedLogs, writeClosedLogs } from "./closed_logs.ts";

const test = suite("closed logs");

const LINES = 'a-0 {"x":"1 2"}\nb.c-12 {}\n';
const PATH = "/data/.odradek_closed_logs";
const LAST: LastIncarnation = { brokerEpoch: 17, wasClean: true };

function world() {
  const clock = new SimulatedClock();
  return { clock, disk: new SimulatedDisk({ clock, random: seededRandom(1) }) };
}

const TABLE: readonly (readonly [what: string, last: LastIncarnation, counts: boolean])[] = [
  ["of the last stop", { brokerEpoch: 17, wasClean: true }, true],
  ["that a stop of somebody else came after", { brokerEpoch: 18, wasClean: true }, false],
  ["before a crash", { brokerEpoch: -1, wasClean: false }, true],
];

for (const [what, last, counts] of TABLE) {
  test(`readClosedLogs ${counts ? "gives" : "removes"} what was written ${what}`, async () => {
    const { disk, clock } = world();
    const files = disk.mount();
    const read = (of: LastIncarnation) => clock.runFor(readClosedLogs(files, "/data", of));
    await clock.runFor(files.makeDirectory("/data"));
    assert.is((await read(last)).size, 0, "there is no file");
    await clock.runFor(writeClosedLogs(files, "/data", { brokerEpoch: 17, lines: LINES }));
    const all = [["a-0", '{"x":"1 2"}'], ["b.c-12", "{}"]];
    assert.equal([...await read(last)], counts ? all : []);
    assert.is((await read({ brokerEpoch: 17, wasClean: true })).size, counts ? 2 : 0, "later");
  });
}

test("readClosedLogs gives nothing of a file that is damaged", async () => {
  const { disk, clock } = world();
  const files = disk.mount();
  await clock.runFor(files.makeDirectory("/data"));
  await clock.runFor(writeClosedLogs(files, "/data", { brokerEpoch: 17, lines: LINES }));
  const whole = await clock.runFor(files.readWhole(PATH)) ?? new Uint8Array(0);
  for (const at of [0, whole.length - 3]) {
    const damaged = whole.with(at, 0x20);
    await clock.runFor(files.writeWhole(PATH, damaged));
    assert.is((await clock.runFor(readClosedLogs(files, "/data", LAST))).size, 0, `at ${at}`);
  }
});

test("readClosedLogs ignores the file of a release that leaves the marks of a crash", async () => {
  const { disk, clock } = world();
  const files = disk.mount();
  await clock.runFor(files.makeDirectory("/data"));
  await clock.runFor(writeClosedLogs(files, "/data", { brokerEpoch: 17, lines: LINES }));
  const text = new TextDecoder().decode(await clock.runFor(files.readWhole(PATH)));
  const older = text.replace(/"version":\d+/, '"version":0');
  await clock.runFor(files.writeWhole(PATH, new TextEncoder().encode(older)));
  assert.is((await clock.runFor(readClosedLogs(files, "/data", LAST))).size, 0);
});

test("writeClosedLogs leaves nothing behind where there is no room", async () => {
  const { disk, clock } = world();
  const files = disk.mount();
  await clock.runFor(files.makeDirectory("/data"));
  disk.isFull = true;
  await clock.runFor(writeClosedLogs(files, "/data", { brokerEpoch: 17, lines: LINES }));
  assert.equal(await clock.runFor(files.list("/data")), []);
});

test.run();
