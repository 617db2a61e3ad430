// write_compatibility: regenerates the API and feature tables of docs/compatibility.md.
void import("./launch/run.mjs").then(({ run }) => run("scripts/docs/compatibility.ts"));
