// Log lines that clients cause.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Logger } from "../logging.ts";
import { RareLines } from "./rare_lines.ts";

const test = suite("bounds/rare_lines");

test("RareLines writes only the beginning of what a client makes long", () => {
  const texts: string[] = [];
  const info = (_: object, text: string) => void texts.push(text);
  const lines = new RareLines(new SimulatedClock(), { info } as unknown as Logger);
  lines.write("login", { level: "info", fields: {}, text: `refused: ${"x".repeat(500_000)}` });
  assert.equal(
    texts.map(({ length }) => length),
    [1000],
  );
});

test("RareLines limits the kinds per interval, and counts the lines of the others", async () => {
  const clock = new SimulatedClock();
  const written: string[] = [];
  const warn = (_: object, text: string): void => void written.push(text);
  const lines = new RareLines(
    clock,
    { warn, info: warn, debug: warn },
    { intervalMs: 60_000, kindsMax: 2 },
  );
  for (const kind of "aabb") lines.warn(kind, kind);
  await clock.runUntil(59_000);
  lines.warn("c", "c");
  assert.equal(written.splice(0), ["a", "b"]);
  await clock.runUntil(60_000);
  for (const kind of "cba") lines.warn(kind, kind);
  assert.equal(written, [
    "c (other suppressed lines: 2)",
    "b (and 1 more since the last such line)",
  ]);
});

test.run();
