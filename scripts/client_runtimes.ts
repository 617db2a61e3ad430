// client_runtimes [--kafka FILE] [--no-build] [RUNTIME …]: packs @odradek/client, installs it in
// empty projects, and runs its integration tests there on Node 22, 24 and 26, Deno and Bun, against
// a node or Apache Kafka. On Node it also covers `require`, Jest and esbuild bundles.
void import("./launch/run.mjs").then(({ run }) => run("test/packaging/runtimes/main.ts"));
