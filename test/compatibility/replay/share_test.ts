// Replays the scenarios of share groups.
// Runs in test:full, for about 15 s.

import { testSets } from "./suite.ts";

testSets(/^share/);
