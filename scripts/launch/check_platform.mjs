// The first command of `npm start`. The second one uses `exec`, so that signals reach the node, and
// cmd.exe would fail on it without a useful message.

import { NO_NODE_ON_WINDOWS } from "../../packages/cli/launcher/requirements.mjs";

if (process.platform === "win32") {
  console.error(NO_NODE_ON_WINDOWS);
  process.exitCode = 1;
}
