// Settings with their defaults, and what is refused by name.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { DURATION_MS_MAX, withDefaults } from "./settings.ts";

const test = suite("settings");

const DEFAULTS = { waitMs: 5, bytesMax: 10, isOn: true, name: "n", level: "low", pauseMs: 7 };
const CHOICES = { level: ["low", "high"], pauseMs: [false] };

test("withDefaults takes the defaults of what is absent or undefined", () => {
  const given = { waitMs: undefined, level: "high", pauseMs: false, other: [1] };
  const expected = { ...DEFAULTS, level: "high", pauseMs: false, other: [1] };
  assert.equal(withDefaults(DEFAULTS, given, CHOICES), expected);
});

test("withDefaults cuts durations to the longest there is, and nothing else", () => {
  const all = withDefaults(DEFAULTS, { waitMs: Infinity, pauseMs: 3e9, bytesMax: 3e9 });
  assert.equal([all.waitMs, all.pauseMs, all.bytesMax], [DURATION_MS_MAX, DURATION_MS_MAX, 3e9]);
});

test("withDefaults refuses what makes no sense, by name", () => {
  const cases: [object, string][] = [
    [{ waitMs: "5" }, 'Invalid waitMs "5": expected a number >= 0'],
    [{ bytesMax: -1 }, "Invalid bytesMax -1: expected a number >= 0"],
    [{ waitMs: NaN }, "Invalid waitMs NaN: expected a number >= 0"],
    [{ isOn: 1 }, "Invalid isOn 1: expected true or false"],
    [{ name: null }, "Invalid name null: expected a string"],
    [{ level: "HIGH" }, 'Invalid level "HIGH": expected one of "low", "high"'],
    [{ pauseMs: true }, "Invalid pauseMs true: expected a number >= 0, or false"],
  ];
  for (const [given, message] of cases) {
    const isRight = (thrown: unknown): boolean =>
      thrown instanceof Fault && thrown.kind === "configuration" && thrown.message === message;
    assert.throws(() => withDefaults(DEFAULTS, given, CHOICES), isRight, message);
  }
});

test.run();
