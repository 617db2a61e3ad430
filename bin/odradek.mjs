#!/usr/bin/env node
// The command that package managers link. Windows and Yarn cannot run the shell script beside it.

import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";

const { existsSync } = createRequire(import.meta.url)("node:fs");
const root = new URL("..", import.meta.url);
const built = new URL("dist/package/node_modules/@odradek/cli/launcher/", root);

try {
  if (existsSync(new URL("packages/cli/main.ts", root))) {
    await import("../scripts/install.mjs");
    await import("../packages/cli/launcher/odradek.mjs");
  } else if (existsSync(built)) {
    const { ensureRuntime } = await import(`${built}package_setup.mjs`);
    await ensureRuntime(fileURLToPath(root));
    await import(`${built}odradek.mjs`);
  } else {
    throw new Error(
      "this package was not built, because install scripts were disabled: run " +
        "npm uninstall odradek, then install it with --ignore-scripts=false, " +
        "or pack it after npm run build",
    );
  }
} catch (error) {
  console.error(`odradek: ${error.message}`);
  process.exit(1);
}
