// oversized_input [--only TEXT]: time and peak memory until commands reject input beyond their
// limits. Exits 1 beyond 2 s or 200 MB. Linux only; needs GNU time. See docs/limits.md.
void import("../launch/run.mjs").then(({ run }) => run("test/measure/memory/oversized_input.ts"));
