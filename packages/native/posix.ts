// Windows lacks the C functions that the modules of this package bind when they load.

import { Fault } from "@odradek/base/fault";

/** Throws Fault on Windows. Call it before importing a module that binds C functions. */
export function requirePosix(feature: string, remedy = "use WSL 2 or Docker"): void {
  if (process.platform !== "win32") return;
  throw new Fault("configuration", `${feature} is not available on Windows: ${remedy}`);
}
