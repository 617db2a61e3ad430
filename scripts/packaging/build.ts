// Makes the packages' JavaScript and declarations: one run of the compiler over all of them, then
// each package's part moves into its own dist/, and all of them into that of the root. Sources are
// never needed again: a package that was built and packed runs without them.

import { spawnSync } from "node:child_process";
import { cp, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { root, withSlashes } from "../checks/sources.ts";
import { bundle } from "./bundle.ts";
import { buildLibraries, EMBEDDED } from "./libraries.ts";
import { writePackageNotices, writeRootNotices } from "./notices.ts";
import { joinPackage, ONE_FILE } from "./one_file.ts";
import { gatherPackages } from "./root_package.ts";
import { workspaceSbom } from "./sbom.ts";
import { addServerCopies } from "./server_copies.ts";

export async function packageNames(): Promise<string[]> {
  const entries = await readdir(join(root, "packages"), { withFileTypes: true });
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name).sort();
}

/**
 * Throws if the sources do not compile. `isChecked`: the types are right, as `npm run check` has
 * found; to find it again takes half of the compiler's time.
 */
export async function build({ isChecked = false } = {}): Promise<void> {
  const output = await mkdtemp(join(tmpdir(), "odradek-build-"));
  try {
    await compile(output, isChecked);
    const sbom = workspaceSbom();
    await buildLibraries(output);
    const names = await packageNames();
    await addServerCopies(output, names.filter((name) => !(name in EMBEDDED || name in ONE_FILE)));
    for (const name of names) {
      if (name in EMBEDDED) {
        await writePackageNotices(sbom, name, EMBEDDED[name]?.map((one) => `@odradek/${one}`));
        continue;
      }
      if (name in ONE_FILE) {
        await writePackageNotices(sbom, name, await joinPackage(name, output));
        continue;
      }
      const dist = join(root, "packages", name, "dist");
      await rm(dist, { recursive: true, force: true });
      await cp(join(output, name), dist, { recursive: true });
      await writePackageNotices(sbom, name);
    }
    await bundle();
    await gatherPackages(names.filter((name) => !(name in ONE_FILE)));
    await writeRootNotices(sbom, Object.keys(ONE_FILE).map((name) => `@odradek/${name}`));
  } finally {
    await rm(output, { recursive: true });
  }
}

async function compile(output: string, isChecked: boolean): Promise<void> {
  const config = join(output, "tsconfig.json");
  await writeFile(config, JSON.stringify({
    extends: join(root, "tsconfig.json"),
    compilerOptions: {
      noEmit: false,
      allowImportingTsExtensions: false,
      checkJs: false,
      noCheck: isChecked,
      declaration: true,
      rootDir: join(root, "packages"),
      outDir: output,
      typeRoots: [join(root, "node_modules", "@types")],
    },
    include: [withSlashes(join(root, "packages/*/**/*.ts"))],
    exclude: ["**/node_modules", "**/dist", "**/*_test.ts", "packages/*/**/testing/**"]
      .map((pattern) => withSlashes(join(root, pattern))),
  }));
  const tsc = join(root, "node_modules", "typescript", "bin", "tsc");
  // Each further checker would resolve the shared types again.
  const args = [tsc, "-p", config, ...(isChecked ? ["--checkers", "1"] : [])];
  const { status } = spawnSync(process.execPath, args, { stdio: "inherit" });
  await rm(config);
  if (status !== 0) throw new Error("The packages do not compile");
}

if (import.meta.main) {
  await build();
  console.log(`built ${(await packageNames()).join(", ")}`);
}
