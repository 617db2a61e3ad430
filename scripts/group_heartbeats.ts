// group_heartbeats [--groups N] [--members N] [--seconds N] [--reactors N,…] [--no-commits]: many
// groups that only stay alive and commit.
void import("./launch/run.mjs").then(({ run }) => run("test/measure/group_heartbeats.ts"));
