// Opens the object store of backups without a cluster. It reads the keys of a node, from a file and
// from the environment, so no credential appears on a command line.

import { readObjectStore } from "@odradek/metadata/configs/node/object_store";
import { ResolvedConfig } from "@odradek/metadata/configs/resolved_config";
import { merged } from "@odradek/metadata/configs/sources/merged";
import { inOrder, settingsOf } from "@odradek/metadata/configs/sources/node_sources";
import type { Objects } from "@odradek/tiered/objects/objects";
import { openObjects } from "@odradek/tiered/objects/open";
import type { Command } from "commander";
import { Failure } from "../failure.ts";
import type { Terminal } from "../terminal.ts";
import { withReferencedFiles } from "./references.ts";
import { readPropertiesText } from "./text_file.ts";

export interface BucketFlags {
  readonly config?: string | undefined;
  readonly fromCluster?: string | undefined;
}

export interface BackupBucket extends Disposable {
  readonly objects: Objects;
  readonly keyPrefix: string;
  /** `odradek.backup.secret`. */
  readonly secret: string | undefined;
}

const BUCKET = "rsm.config.storage.s3.bucket.name";
const ROOT = "rsm.config.storage.root";

export function addBucketFlags(command: Command): Command {
  return command
    .option("--config <file>", "properties with the bucket's rsm.config.* keys, as a node has them")
    .option("--from-cluster <id>", "the cluster that was backed up, if the bucket has several");
}

/** Sends no request. */
export async function openBucket(
  { config: file }: BucketFlags,
  { environment }: Pick<Terminal, "environment">,
): Promise<BackupBucket> {
  const sources = await withReferencedFiles({
    ...(file !== undefined && { properties: await readPropertiesText(file), propertiesName: file }),
    environment,
    overrides: ["remote.log.storage.system.enable=true", "process.roles=broker"],
  });
  const config = new ResolvedConfig(merged(inOrder(settingsOf(sources))));
  const store = config.value(BUCKET) || config.value(ROOT) ? readObjectStore(config) : undefined;
  if (store === undefined) {
    throw new Failure(`No bucket is configured: pass --config with a file that sets ${BUCKET}`);
  }
  const objects = await openObjects(store);
  const secret = config.value("odradek.backup.secret") || undefined;
  return { objects, keyPrefix: store.keyPrefix, secret, [Symbol.dispose]: () => objects.close() };
}
