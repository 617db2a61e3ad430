// registry/scale [--schemas N] [--lookups N]: how long a node takes to load a schema registry, and
// to look a schema up by its id.
void import("../../launch/run.mjs").then(({ run }) => run("test/measure/registry/scale.ts"));
