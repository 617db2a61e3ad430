// Histogram percentiles compared with exact ones.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Histogram } from "./histogram.ts";

const test = suite("perf workload histogram");

test("an empty histogram has no percentiles", () => {
  assert.is(new Histogram().percentiles, null);
});

test("percentiles are at most 1 % above the exact ones", async () => {
  const micros = fc.array(fc.integer({ min: 1, max: 1e9 }), { minLength: 1, maxLength: 300 });
  const property = fc.property(micros, (samples) => {
    const sorted = samples.map((sample) => sample / 1000).sort((a, b) => a - b);
    const histogram = new Histogram();
    for (const ms of sorted) histogram.add(ms);
    for (const [name, quantile] of Object.entries({ p50: 0.5, p99: 0.99, max: 1 })) {
      const exact = sorted[Math.ceil(quantile * sorted.length) - 1] ?? 0;
      const ratio = (histogram.percentiles?.[name as "p50"] ?? 0) / exact;
      assert.ok(ratio > 0.9999 && ratio < 1.0101, `${name}: ${ratio}`);
    }
  });
  await fc.assert(property, { seed: 1 });
});

test("count, average and max are exact, and 0 without samples", () => {
  const histogram = new Histogram();
  const summary = () => [histogram.count, histogram.average, histogram.max];
  assert.equal([...summary(), histogram.quantile(0.5)], [0, 0, 0, 0]);
  for (let ms = 100; ms > 0; ms--) histogram.add(ms);
  assert.equal(summary(), [100, 50.5, 100]);
  const quantiles = [0.5, 0.95, 0.999].map((fraction) => Math.round(histogram.quantile(fraction)));
  assert.equal(quantiles, [50, 95, 100]);
});

test.run();
