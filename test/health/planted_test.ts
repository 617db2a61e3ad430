// Checks the health tools on healthy clusters, and on the scenarios with the most states.
// Runs in test:full, for about 100 s.

import { testScenarios } from "./planted_suite.ts";
import { SCENARIOS } from "./scenarios.ts";

testScenarios(SCENARIOS.filter(({ runsInCi }) => runsInCi));
