// Distances between names, and which name is close enough.

import { editDistance } from "@odradek/base/texts/edit_distance";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { nearest } from "./nearest.ts";

const test = suite("configs/nearest");

test("editDistance counts changed characters, and a swap as one edit", () => {
  const cases = [["", "", 0], ["a", "", 1], ["kitten", "sitting", 3], ["ab", "ba", 1]] as const;
  for (const [a, b, expected] of cases) assert.is(editDistance(a, b), expected);
});

test("nearest finds what was probably meant, and nothing rather than nonsense", () => {
  const names = ["log.retention.hours", "log.retention.bytes", "node.id"];
  assert.is(nearest("log.retention.hour", names), "log.retention.hours");
  assert.is(nearest("nodeid", names), "node.id");
  assert.is(nearest("something.else", names), undefined);
});

test.run();
