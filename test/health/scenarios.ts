// The table of planted states.

import { CLIENT_SCENARIOS } from "./client_scenarios.ts";
import { FEATURE_SCENARIOS } from "./feature_scenarios.ts";
import { NODE_SCENARIOS } from "./node_scenarios.ts";

export const SCENARIOS = [...FEATURE_SCENARIOS, ...NODE_SCENARIOS, ...CLIENT_SCENARIOS];

/** Why no scenario plants a rule's state. The rule's unit test plants it in the facts instead. */
export const NOT_PLANTED: Readonly<Record<string, string>> = {
  "old-voter": "needs another release; see test/simulation/mirroring/rollback_test.ts",
  container: "needs Docker",
  pod: "needs Kubernetes",
  "kubernetes-resource": "needs Kubernetes",
  "overdue-transaction": "needs a coordinator that is stuck for over a minute",
};
