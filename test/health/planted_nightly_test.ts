// Checks the health tools on the scenarios that planted_test.ts omits.
// Runs in test:full, for about 300 s.
// Runs nightly.

import { testScenarios } from "./planted_suite.ts";
import { SCENARIOS } from "./scenarios.ts";

testScenarios(SCENARIOS.filter(({ runsInCi }) => !runsInCi));
