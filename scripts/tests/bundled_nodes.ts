// The program that the nodes of tests start from: joined into a few files, as an installed package
// has it. To load the sources takes a node a third of the CPU time of its start.

import { appendFile, chmod, cp, mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { root } from "../checks/sources.ts";
import { bundle, type SourceEdit } from "../packaging/bundle.ts";

/** By this variable `test/harness/processes.ts` finds the folder. */
const VARIABLE = "ODRADEK_TEST_BUNDLE";

/** For all processes that are started from now on. Resolves with what removes it. */
export async function bundleNodes(): Promise<() => Promise<void>> {
  const { home, remove } = await createBundle();
  process.env[VARIABLE] = home;
  return remove;
}

/** Bundles the sources into a temporary folder. `home` contains the launcher's folder. */
export async function createBundle(
  edit?: SourceEdit,
): Promise<{ home: string; remove(): Promise<void> }> {
  const folder = await mkdtemp(join(tmpdir(), "odradek-bundle-"));
  // The launcher's fast module resolution applies only below a folder with this name.
  const home = join(folder, "@odradek", "cli");
  const command = join(root, "packages", "cli");
  for (const part of ["launcher", "package.json"]) {
    await cp(join(command, part), join(home, part), { recursive: true });
  }
  // The compile cache is keyed by path, so it is deleted with the bundle.
  const setCache = `process.env.NODE_COMPILE_CACHE = ${JSON.stringify(join(home, "cache"))};\n`;
  await appendFile(join(home, "launcher", "restart.mjs"), setCache);
  // Some suites start a node as another user.
  await chmod(folder, 0o755);
  await symlink(join(root, "node_modules"), join(home, "node_modules"));
  await bundle(home, edit);
  return { home, remove: () => rm(folder, { recursive: true, force: true }) };
}
