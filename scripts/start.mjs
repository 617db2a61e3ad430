// `npm start`: runs a node from a clone. The arguments after `--` go to `odradek start`.

import { install } from "./launch/install.mjs";

// The start time that the node reports excludes the installation.
if (await install({ withDev: false })) process.env["ODRADEK_STARTED_MS"] = String(Date.now());
process.argv.splice(2, 0, "start");
await import("../packages/cli/launcher/odradek.mjs");
