// Drills backups and restores on MinIO: of a cluster under load, and of a release's data.

import { join } from "node:path";
import { parseArgs } from "node:util";
import { unusable, wholeNumber } from "../harness/command_line.ts";
import { FIXTURES, removeFolder, temporaryFolder } from "../harness/folders.ts";
import { startMinio } from "../harness/minio.ts";
import { Verdicts } from "../harness/verdicts.ts";
import { MB } from "../tiered/progress.ts";
import { drillDisaster } from "./disaster.ts";
import { installGroup } from "./groups.ts";
import { drillRelease } from "./released.ts";

const { values } = parseArgs({
  options: {
    only: { type: "string" },
    mb: { type: "string", default: "1024" },
    targets: { type: "string", default: "3,1" },
    clients: { type: "string", default: "java,kcat,franz-go" },
    archive: { type: "string", default: join(FIXTURES, "released/0.3.0-node.tar.gz") },
  },
});
const bytes = wholeNumber("--mb", values.mb, 8) * MB;
const targets = values.targets.split(",").map((count) => wholeNumber("--targets", count, 1));
if (![undefined, "disaster", "released"].includes(values.only)) {
  throw unusable(`Unknown part "${values.only}": expected disaster or released`);
}

await using minio = await startMinio();
const verdicts = new Verdicts();
if (values.only !== "released") {
  const folder = await temporaryFolder("clients");
  await using _ = { [Symbol.asyncDispose]: () => removeFolder(folder) };
  const names = values.clients.split(",");
  const groups = await Array.fromAsync(names, (name) => installGroup(name, folder));
  await drillDisaster({ minio, verdicts, groups, bytes, targets });
}
if (values.only !== "disaster") await drillRelease(minio, values.archive, verdicts);
process.exitCode = verdicts.end();
