// A new health rule needs a planted state. planted_suite.ts runs the scenarios.

import { HEALTH_RULES } from "@odradek/operations/health/rules";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NOT_PLANTED, SCENARIOS } from "./scenarios.ts";

const test = suite("health scenarios");

test("each health rule has a planted state, or a reason for having none", () => {
  const planted = new Set(SCENARIOS.flatMap(({ expected }) => Object.keys(expected)));
  assert.equal(
    [...planted, ...Object.keys(NOT_PLANTED)].sort(),
    HEALTH_RULES.map(({ code }) => code).sort(),
  );
});

test.run();
