// The packages as they are published, in one folder of their own: what the package of the
// repository's root has of them. Node finds them there as if npm had installed them.

import { cp, glob, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { root } from "../checks/sources.ts";

const folder = join(root, "dist", "package");
/** `import … from "odradek/client"`: what a package exports may not lie in node_modules itself. */
const CLIENT = 'export * from "./node_modules/@odradek/client/dist/mod.js";\n';
const COMMON_JS = 'module.exports = require("./node_modules/@odradek/client/dist/cjs/mod.js");\n';

/** Of packages that were built. */
export async function gatherPackages(names: readonly string[]): Promise<void> {
  await rm(folder, { recursive: true, force: true });
  for (const name of names) {
    const from = join(root, "packages", name);
    const to = join(folder, "node_modules", "@odradek", name);
    await mkdir(to, { recursive: true });
    const manifest = await readFile(join(from, "package.json"), "utf8");
    const { files } = JSON.parse(manifest) as { files: readonly string[] };
    for await (const file of glob(["package.json", ...files], { cwd: from })) {
      await cp(join(from, file), join(to, file), { recursive: true });
    }
  }
  await writeFile(join(folder, "client.js"), CLIENT);
  await writeFile(join(folder, "client.cjs"), COMMON_JS);
  await writeFile(join(folder, "client.d.ts"), CLIENT);
  await writeFile(join(folder, "client.d.cts"), CLIENT.replace("/dist/", "/dist/cjs/"));
}
