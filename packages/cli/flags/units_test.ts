// Units in flags and config values.

import { Command } from "commander";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { COMMANDS } from "../registry.ts";
import { parseCommandLine } from "../testing/command_line.ts";
import { leaves } from "../testing/leaves.ts";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
import { configValue, milliseconds, withUnits } from "./units.ts";
import { integer } from "./values.ts";

const test = suite("units");

/** By placeholder: a value with a unit, and the plain number. */
const SAMPLES: Readonly<Record<string, readonly [string, string]>> = {
  "<ms>": ["1min30s", "90000"],
  "<seconds>": ["2000ms", "2"],
  "<minutes>": ["2h", "120"],
  "<bytes>": ["1.5MiB", "1572864"],
  "<rate>": ["2MB/s", "2097152"],
};

test("every flag with a duration or size takes a unit", async () => {
  for (const { name, load } of COMMANDS) {
    const noun = new Command(name);
    (await load()).describe(noun, new MemoryTerminal());
    const options = leaves(noun, name).flatMap(([, leaf]) => leaf.options);
    for (const { flags, hidden, parseArg } of options) {
      const [withUnit, plain] = SAMPLES[flags.split(" ").at(-1) ?? ""] ?? [];
      if (withUnit === undefined || plain === undefined || hidden) continue;
      assert.is(String(parseArg?.(withUnit, undefined)), plain, `${name} ${flags}`);
      assert.is(String(parseArg?.(plain, undefined)), plain, `${name} ${flags}`);
    }
  }
});

test("a value that does not fit its flag is rejected", () => {
  assert.is(milliseconds("-1"), -1);
  for (const text of ["1M", "-1s", "1y", "s", "1.5", "999999999999w"]) {
    assert.throws(() => milliseconds(text), /It must be/, text);
  }
  const seconds = withUnits("seconds", integer);
  assert.throws(() => seconds("1500ms"), /That is 1.5 seconds. It must be an integer/);
});

test("config values take the unit of their key, and all others stay as they are", () => {
  for (const [key, text, expected] of [
    ["retention.ms", "7d", "604800000"],
    ["retention.bytes", "10GiB", "10737418240"],
    ["producer_byte_rate", "1MB", "1048576"],
    ["producer_byte_rate", "1e6", "1e6"],
    ["retention.ms", "-1", "-1"],
    ["retention.ms", "unlimited", "-1"],
    ["log.retention.bytes", "Unlimited", "-1"],
    ["segment.ms", "unlimited", "unlimited"],
    ["retention.ms", "9223372036854775807", "9223372036854775807"],
    ["retention.ms", "soon", "soon"],
    ["client.rack", "1d", "1d"],
  ] as const) {
    assert.is(configValue(key, text), expected);
  }
  assert.is(configValue("segment.ms", "3m"), "180000");
  assert.is(configValue("retention.ms", "3min"), "180000");
  for (const key of ["retention.ms", "local.retention.ms", "odradek.backup.retention.ms"]) {
    assert.throws(() => configValue(key, "3m"), /write min for minutes/, key);
  }
  assert.throws(() => configValue("segment.bytes", "7d"), /expected a number with B, KiB/);
});

test("--by-duration takes a unit as well as Kafka's form", async () => {
  for (const [text, expected] of Object.entries({ "2h": "PT7200S", "-PT5M": "-PT5M" })) {
    const flags = await parseCommandLine(["groups", "reset-offsets", "g", "--by-duration", text]);
    assert.is(flags["byDuration"], expected);
  }
});

test.run();
