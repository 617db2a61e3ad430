// Patterns of --date-format.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { DEFAULT_DATE_FORMAT, dateFormat } from "./date_format.ts";

const test = suite("perf/date_format");

test("dateFormat formats numeric fields and quoted text", () => {
  const time = new Date(2026, 2, 4, 5, 6, 7, 8);
  assert.is(dateFormat(DEFAULT_DATE_FORMAT)(time), "2026-03-04 05:06:07:008");
  assert.is(dateFormat("d.M.yy'T'H 'o''clock' ''")(time), "4.3.26T5 o'clock '");
});

test("dateFormat rejects what it cannot format", () => {
  assert.throws(() => dateFormat("dd MMM"), /"MMM" in --date-format is not supported/);
  assert.throws(() => dateFormat("HH z"), /"z" in --date-format is not supported/);
  assert.throws(() => dateFormat("HH 'h"), /quote that is not closed/);
});

test.run();
