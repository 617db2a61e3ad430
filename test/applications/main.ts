// Runs real applications on three nodes with TLS, SCRAM and ACLs, under faults.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { formatCluster } from "../harness/cluster.ts";
import { errorsInLog, untilHealthy } from "../harness/health.ts";
import { freePort, LOOPBACK } from "../harness/ports.ts";
import { REPLICATION_OVER_TLS } from "../harness/security.ts";
import { Verdicts } from "../harness/verdicts.ts";
import { Scenario } from "./scenario.ts";
import { APPLICATIONS, applicationNamed } from "./table.ts";
import { Trial } from "./trial.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { keep: { type: "boolean", default: false } },
});
const selected = new Set(positionals.length > 0 ? positionals.map(applicationNamed) : APPLICATIONS);
// Exit handlers kill the child processes, one handler for each.
process.setMaxListeners(0);
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));

const installed = await Array.fromAsync(selected, async (application) => {
  console.log(`Installing ${application.name}`);
  return { application, start: await application.install() };
});

const registry = `${LOOPBACK}:${await freePort()}`;
await using nodes = await formatCluster({
  isSecure: true,
  config: [...REPLICATION_OVER_TLS, "default.replication.factor=3", "min.insync.replicas=2"],
  configOf: (id) => [...selected].flatMap((one) => one.nodeConfig?.(id, registry) ?? []),
});
const levels = join(nodes.folder, "levels.properties");
await writeFile(levels, "logger.acls.name=kafka.authorizer.logger\nlogger.acls.level=DEBUG\n");
for (const id of nodes.ids) nodes.addConfig(id, [`odradek.log.levels.file=${levels}`]);
nodes.keepsFolder = true;
console.log(`Logs and data: ${nodes.folder}`);
await nodes.startAll();
await untilHealthy(nodes, nodes.ids.length);

await using trials = new AsyncDisposableStack();
const verdicts = new Verdicts();
const scenario = new Scenario(nodes, verdicts);
for (const { application, start } of installed) {
  await scenario.add(application, trials.use(new Trial(application.name, nodes, registry)), start);
}
await scenario.run();
const errors = nodes.ids.flatMap((id) => errorsInLog(nodes.logOf(id)));
verdicts.none("no node exits or logs an error", [...nodes.unexpectedExits, ...errors]);
process.exitCode = verdicts.end();
nodes.keepsFolder = values.keep || process.exitCode !== 0;
