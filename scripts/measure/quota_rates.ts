// quota_rates --ours HOST:PORT --theirs HOST:PORT [--seconds N]: the rates that clients with quotas
// get from two brokers under the same load.
void import("../launch/run.mjs").then(({ run }) => run("test/measure/quota_rates.ts"));
