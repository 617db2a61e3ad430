// registry/start_cost [--baseline CHECKOUT] [--rounds N]: start time and idle memory of a node with
// the schema registry off and on, and of another checkout.
void import("../../launch/run.mjs").then(({ run }) => run("test/measure/registry/start_cost.ts"));
