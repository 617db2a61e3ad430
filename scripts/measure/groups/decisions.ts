// decisions [--rounds N] [--only PATTERN] [--scale N]: the longest time for which a rebalance of a
// large consumer or streams group occupies its reactor.
void import("../../launch/run.mjs").then(({ run }) => run("test/measure/groups/decisions.ts"));
