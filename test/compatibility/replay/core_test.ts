// Replays the scenarios of topics, records, configs and the quorum.
// Runs in test:full, for about 100 s.

import { testSets } from "./suite.ts";

testSets(/^core/);
