// The install script: downloads the package's private Node.js. A clone gets it from its lock file.

import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";

const root = new URL("..", import.meta.url);
const setup = new URL("dist/package/node_modules/@odradek/cli/launcher/package_setup.mjs", root);

if (existsSync(setup) && !existsSync(new URL("packages/cli/main.ts", root))) {
  try {
    await (await import(setup)).setUpPackage(fileURLToPath(root));
  } catch (error) {
    console.error(`odradek: cannot install the pinned Node.js: ${error.message}`);
    // The installation continues: the client does not need it, and the command retries.
    if (!process.argv.includes("--optional")) process.exitCode = 1;
  }
}
