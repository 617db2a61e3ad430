// The pinned Node.js of each platform, as package-lock.json resolves scripts/runtime/package.json.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Pin } from "../../packages/cli/launcher/runtime_download.mjs";
import { RUNTIMES } from "../../packages/cli/launcher/runtime.mjs";
import { root } from "../checks/sources.ts";

/** By platform, such as `linux-x64`. */
export function runtimePins(): Record<string, Pin> {
  const { packages } = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8"));
  const pins = [...RUNTIMES].map(([platform, name]) => {
    const { version, integrity } = packages[`node_modules/${name}`] ?? {};
    if (!integrity) throw new Error(`package-lock.json has no ${name}: run npm install`);
    return [platform, { name, version, integrity }];
  });
  return Object.fromEntries(pins);
}
