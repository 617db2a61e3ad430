// Replays the scenario of tiered storage, recorded from Kafka with its LocalTieredStorage.
// Runs in test:full, for about 15 s.

import { testSets } from "./suite.ts";

testSets(/^tiered/);
