// Replays the scenarios of all other sets: groups and transactions.
// Runs in test:full, for about 30 s.

import { testSets } from "./suite.ts";

testSets(/^(?!share|security|core|tiered)/);
