// Replays the scenarios of authentication, authorization and quotas.
// Runs in test:full, for about 90 s.

import { testSets } from "./suite.ts";

testSets(/^security/);
