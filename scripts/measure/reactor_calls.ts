// reactor_calls [--rounds N] [--idle-turns N,…]: what a call from one reactor to another costs, by
// messages and by rings in shared memory.
void import("../launch/run.mjs").then(({ run }) => run("test/measure/reactor_calls.ts"));
