// A few seeds of the operation fuzz; scripts/run.ts fuzz-log runs many.
// Runs in test:full.

import { suite } from "uvu";
import { fuzzAdministration } from "./administered.ts";
import { fuzzLog } from "./operations.ts";

const test = suite("operations on a log");

for (let seed = 1; seed <= 24; seed++) {
  test(`fuzzLog finds nothing wrong (${seed})`, () => fuzzLog({ seed, steps: 60 }));
}

for (let seed = 1; seed <= 12; seed++) {
  test(`crashes inside operations lose nothing (${seed})`, () =>
    fuzzLog({ seed, steps: 60, interrupts: true }));
}

for (let seed = 1; seed <= 3; seed++) {
  test(`fuzzAdministration finds nothing wrong (${seed})`, () =>
    fuzzAdministration({ seed, steps: 40 }));
}

test("a producer snapshot above the end of a reopened log is not used", () =>
  fuzzLog({ seed: 429, steps: 150 }));

test("a copied gap between segments survives a crash under cleanup.policy=delete", () =>
  fuzzLog({ seed: 5133, steps: 150 }));

test("a segment that recovery has replaced does not return after a power loss", () =>
  fuzzLog({ seed: 293930955, steps: 150 }));

test("a power loss leaves no hole in a log that has become compacted since a roll", () =>
  fuzzLog({ seed: 293930988, steps: 150 }));

test("a producer snapshot that recovery has removed does not return after a power loss", () =>
  fuzzLog({ seed: 323775007, steps: 150 }));

test("a power loss at the start of a truncation leaves no hole in a compacted log", () =>
  fuzzLog({ seed: 735, steps: 40, interrupts: true }));

test("a segment whose deletion was interrupted does not return with a hole", () =>
  fuzzLog({ seed: 1194, steps: 25, interrupts: true }));

test("a segment that begins where a truncation has ended in a gap survives a kill", () =>
  fuzzLog({ seed: 2421, steps: 25, interrupts: true }));

test("a truncation to the log start does not read a torn segment below it", () =>
  fuzzLog({ seed: 5685, steps: 105, interrupts: true }));

test("a flush waits for a deletion that began during it", () =>
  fuzzLog({ seed: 8523, steps: 95, interrupts: true }));

test("a segment whose deletion a start has completed does not return without its index", () =>
  fuzzLog({ seed: 519461867, steps: 120, interrupts: true }));

test("a checkpoint during a deletion does not let aborted records return", () =>
  fuzzLog({ seed: 361434910, steps: 115, interrupts: true, killsFirst: true }));

for (const seed of [124, 230, 273, 701874, 519461047, 519461653]) {
  test(`a power loss during the recovery from a kill loses nothing (${seed})`, () =>
    fuzzLog({ seed, steps: 115, interrupts: true, killsFirst: true }));
}

test.run();
