// Runs `odradek migrate` in this process, and parses its JSON output.

import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import type { MigrationCheck } from "@odradek/operations/migrate/check";
import type { MigrationStatus } from "@odradek/operations/migrate/status";

type WithExitCode<T> = T & { readonly exitCode: number };

export function migrateCheck(...args: string[]): Promise<WithExitCode<MigrationCheck>> {
  return jsonOf(["migrate", "check", ...args]);
}

export function migrateStatus(...args: string[]): Promise<WithExitCode<MigrationStatus>> {
  return jsonOf(["migrate", "status", ...args]);
}

/** Rejects with the command's error if it printed no document. */
async function jsonOf<T>(args: readonly string[]): Promise<WithExitCode<T>> {
  const terminal = new MemoryTerminal();
  const exitCode = await run([...args, "--json"], terminal);
  if (terminal.output === "") throw new Error(terminal.remarks.join("\n"));
  return { ...(JSON.parse(terminal.output) as T), exitCode };
}
