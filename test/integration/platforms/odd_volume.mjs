// Preloaded into a node, it makes the volume behave as ODD_VOLUME says.

import files from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";

const { open, statfs } = files;
const reporting = (/** @type {object} */ fields) => ({
  statfs: async (/** @type {string} */ path) => Object.assign(await statfs(path), fields),
});

/** @type {Record<string, object>} */
const VOLUMES = {
  virtiofs: reporting({ bsize: 2 ** 20, frsize: 4096, blocks: 2e6, bfree: 1e6, bavail: 1e6 }),
  sizeless: reporting({ blocks: 0, bfree: 0, bavail: 0 }),
  // Opening a pipe that has no writer blocks a thread of the pool, as a hung disk does.
  hung: { utimes: (/** @type {string} */ path) => open(path.replace(/[^/]+$/, "../pipe")) },
  full: {
    open: (/** @type {Parameters<typeof open>} */ ...args) =>
      String(args[0]).endsWith("-probe") ? Promise.reject({ code: "ENOSPC" }) : open(...args),
  },
};

Object.assign(files, VOLUMES[process.env["ODD_VOLUME"] ?? ""]);
syncBuiltinESMExports();
