// Opens the object store of backups without a cluster. It reads the keys of a node, from a file and
// from the environment, so no credential appears on a command line.

import { readStore } from "@odradek/metadata/configs/node/object_store";
import {
  BACKUP_STORE_KEYS,
  TIERED_STORE_KEYS,
} from "@odradek/metadata/configs/node/object_store_keys";
import type { Objects } from "@odradek/tiered/objects/objects";
import { openObjects } from "@odradek/tiered/objects/open";
import type { Command } from "commander";
import { Failure } from "../failure.ts";
import type { Terminal } from "../terminal.ts";
import { type BucketConfig, KEY_PREFIX, readBucketConfig } from "./bucket_config.ts";

export interface BucketFlags {
  readonly config?: string | undefined;
  readonly fromCluster?: string | undefined;
  /** The bucket then has no secret, whatever is configured. */
  readonly withoutSecrets?: boolean | undefined;
}

export interface BackupBucket extends Disposable {
  readonly objects: Objects;
  readonly keyPrefix: string;
  /**
   * `odradek.backup.secret`. If its reference cannot be resolved, this getter throws Fault
   * "configuration", so only a command that needs the secret fails.
   */
  readonly secret: string | undefined;
}

const SECRET = "odradek.backup.secret";
const SHARED_KEYS = [KEY_PREFIX, "odradek.tiered.instance.metadata.enable"];

export function addBucketFlags(command: Command): Command {
  return command
    .option("--config <file>", "properties with the keys of the backup bucket, as a node has them")
    .option("--from-cluster <id>", "the cluster that was backed up, if the bucket has several");
}

/** Sends no request. */
export async function openBucket(
  flags: BucketFlags,
  terminal: Pick<Terminal, "environment" | "remark">,
): Promise<BackupBucket> {
  const config = await readBucketConfig(flags.config, terminal);
  const { keys } = config;
  const store =
    keys && readStore(await config.resolve([...Object.values(keys), ...SHARED_KEYS]), keys);
  if (store === undefined) {
    const names = `${BACKUP_STORE_KEYS.bucket} or ${TIERED_STORE_KEYS.bucket}`;
    throw new Failure(`No bucket is configured: pass --config with a file that sets ${names}`);
  }
  const secretOf = flags.withoutSecrets ? () => undefined : await deferredSecret(config);
  const objects = await openObjects(store);
  return {
    objects,
    keyPrefix: store.keyPrefix,
    get secret() {
      return secretOf();
    },
    [Symbol.dispose]: () => objects.close(),
  };
}

async function deferredSecret(config: BucketConfig): Promise<() => string | undefined> {
  try {
    const secret = (await config.resolve([SECRET])).value(SECRET) || undefined;
    return () => secret;
  } catch (error) {
    return () => {
      throw error;
    };
  }
}
