// npm installs packages also where their `engines` says no. Without this the first request would
// fail with a TypeError about something that this Node has not.

import { Fault } from "@odradek/base";

export function requireNode(version: string): void {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  if (major > 22 || (major === 22 && minor >= 15)) return;
  throw new Fault("configuration", `The client requires Node 22.15 or newer, found ${version}`);
}
