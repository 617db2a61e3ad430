// Backups and restores on an S3 server: of a cluster under load, and of a release's data.

import { join } from "node:path";
import type { Store } from "../../../backup/bucket.ts";
import { unusable, wholeNumber } from "../../../harness/command_line.ts";
import { FIXTURES } from "../../../harness/folders.ts";
import { startMinio } from "../../../harness/minio.ts";
import { MB } from "../../../tiered/progress.ts";
import type { RunState } from "../../run_state.ts";
import { type Plan, scenario } from "../../scenario.ts";
import { disasterPlan } from "./disaster.ts";
import { releasePlan } from "./released.ts";
import { type Behaviour, KMS_ENVIRONMENT, parseBehaviours, StoreProxy } from "./store_proxy.ts";

export const BACKUP_DRILL = scenario({
  name: "backup-drill",
  purpose: "Backs up a cluster under load and a release's data to MinIO, and restores them",
  needs: ["MinIO", "Kafka", "kcat", "Go"],
  cases: ["disaster", "released"],
  flags: {
    mb: { default: 256, short: 8, min: 8, help: "the MB written before the second backup" },
    targets: { default: "3,1", short: "1", help: "the nodes of each cluster to restore into" },
    clients: { default: "java,kcat,franz-go", short: "kcat", help: "other libraries" },
    archive: { default: "", help: "a tar file of one node's directory, instead of 0.3.0's" },
    store: {
      default: "minio",
      choices: ["minio", "seaweedfs"],
      help: "SeaweedFS needs `weed` on PATH, or WEED",
    },
    behaviours: {
      default: "",
      help:
        "a proxy before MinIO imitates other stores in the case disaster: all, or some of " +
        "no-delete, slow-complete, slow-down, sse, archive, conflict, hung-put",
    },
  },
  plan(options, name): Plan {
    const behaviours = options.behaviours === "" ? [] : parseBehaviours(options.behaviours);
    if (behaviours.length > 0 && (options.store !== "minio" || name !== "disaster")) {
      throw unusable("--behaviours needs the store minio, and only the case disaster");
    }
    const startStore = (run: RunState): Promise<Store> =>
      options.store === "minio" ? startMinioWith(run, behaviours) : startOtherStore(run);
    const archive = options.archive || join(FIXTURES, "released/0.3.0-node.tar.gz");
    const targets = options.targets.split(",").map((count) => wholeNumber("--targets", count, 1));
    const disaster = { startStore, clients: options.clients, targets, bytes: options.mb * MB };
    const plan = name === "released" ? releasePlan(startStore, archive) : disasterPlan(disaster);
    // The deployments of the two cases have different types.
    return plan as unknown as Plan;
  },
});

async function startMinioWith({ cleanup }: RunState, behaviours: Behaviour[]): Promise<Store> {
  const environment = behaviours.includes("sse") ? KMS_ENVIRONMENT : {};
  const minio = cleanup.use(await startMinio(undefined, environment));
  return behaviours.length === 0 ? minio : cleanup.use(await StoreProxy.start(minio, behaviours));
}

async function startOtherStore({ cleanup }: RunState): Promise<Store> {
  // It loads the AWS SDK, which the other scenarios should not wait for.
  const { startSeaweedFs } = await import("./seaweedfs.ts");
  return cleanup.use(await startSeaweedFs());
}
