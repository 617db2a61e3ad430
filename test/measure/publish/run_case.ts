// Runs a case in its own process, and returns the rows that it has reported.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { TEST_FLAGS } from "../../../scripts/tests/node_flags.ts";
import { removeFolder, root, temporaryFolder } from "../../harness/folders.ts";
import { ROWS_VARIABLE, type RowReport } from "../../harness/verdicts.ts";

/** Variables that would change a broker or a load without appearing in the caption. */
const TUNING = /^(KAFKA_(?!HOME$|VERSION$)|ODRADEK_TEST_|NODE_OPTIONS$|GOGC$)/;

/** Throws if the case fails or reports nothing. Its output goes to standard error. */
export async function runCase(
  module: string,
  args: readonly string[],
  { env, signal }: { readonly env?: NodeJS.ProcessEnv; readonly signal?: AbortSignal } = {},
): Promise<RowReport[]> {
  await using cleanup = new AsyncDisposableStack();
  const file = join(cleanup.adopt(await temporaryFolder("rows"), removeFolder), "rows.jsonl");
  await writeFile(file, "");
  const inherited = Object.entries(process.env).filter(([name]) => !TUNING.test(name));
  const child = spawn(process.execPath, [...TEST_FLAGS, resolve(root, module), ...args], {
    cwd: root,
    stdio: ["ignore", 2, 2],
    env: { ...Object.fromEntries(inherited), ...env, [ROWS_VARIABLE]: file },
    signal,
  });
  const [code, killedBy] = await once(child, "exit");
  if (code !== 0) throw new Error(`${module} exited with ${code ?? killedBy}`);
  const lines = (await readFile(file, "utf8")).match(/.+/g);
  if (lines === null) throw new Error(`${module} has reported no rows`);
  return lines.map((line): RowReport => JSON.parse(line));
}
