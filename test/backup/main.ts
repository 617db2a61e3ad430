// Drills backups and restores on an S3 server: of a cluster under load, and of a release's data.

import { join } from "node:path";
import { parseArgs } from "node:util";
import { unusable, wholeNumber } from "../harness/command_line.ts";
import { FIXTURES, removeFolder, temporaryFolder } from "../harness/folders.ts";
import { startMinio } from "../harness/minio.ts";
import { Verdicts } from "../harness/verdicts.ts";
import { MB } from "../tiered/progress.ts";
import type { Store } from "./bucket.ts";
import { drillDisaster } from "./disaster.ts";
import { installGroup } from "./groups.ts";
import { drillRelease } from "./released.ts";
import { startSeaweedFs } from "./seaweedfs.ts";
import { KMS_ENVIRONMENT, parseBehaviours, StoreProxy } from "./store_proxy.ts";

const { values } = parseArgs({
  options: {
    only: { type: "string" },
    store: { type: "string", default: "minio" },
    behaviours: { type: "string" },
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
if (!["minio", "seaweedfs"].includes(values.store)) {
  throw unusable(`Unknown store "${values.store}": expected minio or seaweedfs`);
}
const behaviours = values.behaviours === undefined ? [] : parseBehaviours(values.behaviours);
if (behaviours.length > 0 && (values.store !== "minio" || values.only === "released")) {
  throw unusable("--behaviours needs the store minio and the part disaster");
}

const environment = behaviours.includes("sse") ? KMS_ENVIRONMENT : {};
await using minio = values.store === "minio" ? await startMinio(undefined, environment) : undefined;
await using seaweedFs = minio ? undefined : await startSeaweedFs();
using proxy =
  minio && behaviours.length > 0 ? await StoreProxy.start(minio, behaviours) : undefined;
const store = (proxy ?? minio ?? seaweedFs) as Store;
const verdicts = new Verdicts();
if (values.only !== "released") {
  const folder = await temporaryFolder("clients");
  await using _ = { [Symbol.asyncDispose]: () => removeFolder(folder) };
  const names = values.clients.split(",");
  const groups = await Array.fromAsync(names, (name) => installGroup(name, folder));
  await drillDisaster({ store, proxy, verdicts, groups, bytes, targets });
}
if (values.only !== "disaster") await drillRelease(store, values.archive, verdicts);
proxy?.judge(verdicts);
process.exitCode = verdicts.end();
