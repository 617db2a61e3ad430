// pages [PART …]: runs the Docker commands of docs/install.md, docs/report.md and docs/security.md.
// Needs Docker with Compose, and the ports 9090 and 9092 to 9094.
void import("../launch/run.mjs").then(({ run }) => run("test/compose/pages.ts"));
