// A bucket, the clusters that back up to it, and the commands that an operator runs.

import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { connect, unwrap } from "@odradek/client";
import type { BackupVerification } from "@odradek/operations/backup/backups";
import type { RestoreResult } from "@odradek/operations/restore/records";
import type { PointSummary } from "@odradek/protocol/schemas/backup";
import type { TestCluster } from "../harness/cluster.ts";
import type { Minio } from "../harness/minio.ts";
import { ODRADEK_COMMAND } from "../harness/processes.ts";

/** The part of an S3 server that the drill uses. */
export type Store = Pick<Minio, "config" | "keys">;

/** The configuration of a cluster that is restored into. */
export const NEW_CLUSTER_ID = "cluster.id=AAAAAAAAQACAAAAAAAAAAg";
const SECRET = randomBytes(32).toString("hex");

/** The process ids of the commands that are running. */
export const commandPids = new Set<number>();

/** Clusters with different prefixes do not see each other's backups. */
export function backupConfig(store: Pick<Store, "config">, prefix: string): string[] {
  const keys = ["odradek.backup.enable=true", `odradek.backup.secret=${SECRET}`];
  return [...store.config, `rsm.config.key.prefix=${prefix}/`, ...keys];
}

export function backUp(nodes: TestCluster): Promise<PointSummary> {
  return odradek(nodes, ["backup", "create"]);
}

/** Checks all records, by default of the newest point. It also resolves if it finds damage. */
export function verify(
  nodes: TestCluster,
  flags: readonly string[] = [],
): Promise<BackupVerification> {
  return odradek<BackupVerification>(nodes, ["backup", "verify", "--records", ...flags]).catch(
    (error: { code?: number; stdout?: string }) => {
      const result = error.code === 1 && error.stdout ? JSON.parse(error.stdout) : undefined;
      if (result?.problems?.length > 0) return result;
      throw error;
    },
  );
}

/** The flags with which a command reads the bucket itself. */
export async function bucketFlags(
  nodes: TestCluster,
  config: readonly string[],
): Promise<string[]> {
  const file = join(nodes.folder, "bucket.properties");
  await writeFile(file, config.join("\n"));
  return ["--config", file];
}

/** `config` is the `backupConfig` of the source. */
export async function restore(
  target: TestCluster,
  config: readonly string[],
  flags: readonly string[] = [],
): Promise<RestoreResult> {
  const args = ["restore", ...(await bucketFlags(target, config)), "--execute", ...flags];
  return (await odradek<{ result: RestoreResult }>(target, args)).result;
}

/** Without a rate, the default applies again. */
export async function limitRate(nodes: TestCluster, bytesPerSecond?: number): Promise<void> {
  await using cluster = connect(nodes.addresses);
  const key = "odradek.backup.max.bytes.per.second";
  const change = bytesPerSecond ? { set: { [key]: bytesPerSecond.toFixed(0) } } : { unset: [key] };
  (await cluster.admin.alterConfigs([{ type: "broker", name: "", ...change }])).forEach(unwrap);
}

async function odradek<Output>(nodes: TestCluster, args: readonly string[]): Promise<Output> {
  const [command = "", ...rest] = [...ODRADEK_COMMAND, ...args];
  const flags = ["--bootstrap-server", nodes.addresses, "--json"];
  const running = promisify(execFile)(command, [...rest, ...flags]);
  const { pid = 0, stderr } = running.child;
  stderr?.pipe(process.stderr);
  commandPids.add(pid);
  running.child.once("exit", () => commandPids.delete(pid));
  return JSON.parse((await running).stdout);
}
