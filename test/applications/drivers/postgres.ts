// A temporary PostgreSQL server with logical replication, for Debezium.

import { globSync } from "node:fs";
import { chown } from "node:fs/promises";
import { dirname } from "node:path";
import { unusable } from "../../harness/command_line.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort, LOOPBACK } from "../../harness/ports.ts";
import { runCommand } from "../../harness/run_command.ts";
import type { Trial } from "../trial.ts";

/** PostgreSQL does not run as root. */
const UNPRIVILEGED_ID = 65534;

export interface Postgres {
  readonly port: string;
  sql(statements: string): Promise<string>;
}

/** Returns the folder of the executables. */
export function findPostgres(): string {
  const server = globSync("/usr/lib/postgresql/*/bin/postgres").sort().at(-1);
  if (server === undefined) throw unusable("PostgreSQL is missing: install the package postgresql");
  return dirname(server);
}

export async function startPostgres(trial: Trial, bin: string): Promise<Postgres> {
  const data = trial.cleanup.adopt(await temporaryFolder("postgres"), removeFolder);
  const prefix = ["-C", data];
  if (process.getuid?.() === 0) {
    const id = UNPRIVILEGED_ID;
    await chown(data, id, id);
    prefix.push("setpriv", `--reuid=${id}`, `--regid=${id}`, "--clear-groups");
  }
  const port = `${await freePort()}`;
  const address = ["-h", LOOPBACK, "-p", port];
  const init = ["--no-sync", "--username=postgres", "--auth=trust", "--encoding=UTF8", data];
  await runCommand("env", [...prefix, `${bin}/initdb`, "--no-locale", ...init]);
  const flags = ["-D", data, "-k", data, "-F", "--wal_level=logical", ...address];
  trial.spawn(["env", ...prefix, `${bin}/postgres`, ...flags], "SIGQUIT");
  await trial.until("PostgreSQL", () => trial.log.includes("ready to accept connections"));
  const client = [...address, "-X", "-U", "postgres", "-c"];
  return { port, sql: (statements) => runCommand(`${bin}/psql`, [...client, statements]) };
}
