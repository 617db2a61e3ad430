// group_migration [--of kafka] [--reactors N] [--kafka FILE]: moves running Java consumer groups
// from the classic protocol to the consumer protocol and back, with rolling restarts under load.
void import("./launch/run.mjs").then(({ run }) => run("test/clients/groups/migration.ts"));
