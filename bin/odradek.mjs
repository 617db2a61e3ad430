#!/usr/bin/env node
// The command that package managers link. In a clone, it first installs the dependencies.

import { createRequire } from "node:module";

const { existsSync } = createRequire(import.meta.url)("node:fs");
const root = new URL("..", import.meta.url);
const built = new URL("dist/package/node_modules/@odradek/cli/launcher/odradek.mjs", root);

if (existsSync(new URL("packages/cli/main.ts", root))) {
  const { install } = await import("../scripts/launch/install.mjs");
  await install({ withDev: false });
  await import("../packages/cli/launcher/odradek.mjs");
} else if (existsSync(built)) {
  await import(built.href);
} else {
  console.error(
    "odradek: this package was not built, because install scripts were disabled: run " +
      "npm uninstall odradek, then install it with --ignore-scripts=false, " +
      "or pack it after npm run build",
  );
  process.exit(1);
}
