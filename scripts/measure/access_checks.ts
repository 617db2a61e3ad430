// access_checks [--acls N]: what one check of access costs with many ACLs, and how long they take
// to load.
void import("../launch/run.mjs").then(({ run }) => run("test/measure/access_checks.ts"));
