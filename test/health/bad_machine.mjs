// Preloaded into a node: its clock is 90 s ahead, and its volumes have 10 % of 20 GB free.

import files from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";

const { now } = Date;
Date.now = () => now() + 90_000;

const { statfs } = files;
const space = { bsize: 4096, frsize: 4096, blocks: 5e6, bfree: 5e5, bavail: 5e5 };
Object.assign(files, {
  statfs: async (/** @type {string} */ path) => Object.assign(await statfs(path), space),
});
syncBuiltinESMExports();
