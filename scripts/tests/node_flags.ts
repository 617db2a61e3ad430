// The Node.js flags of the processes that run suites and smoke runs.

import { V8_FLAGS } from "../../packages/cli/launcher/restart.mjs";

/** The launcher's module resolution. Node's own takes almost half of the time to load sources. */
const IMPORTS = new URL("../../packages/cli/launcher/imports.mjs", import.meta.url);

export const TEST_FLAGS = [...V8_FLAGS, "--conditions=odradek", `--import=${IMPORTS}`] as const;

/** Short suites end before optimized code or a parallel garbage collection has paid off. */
export const SHORT_SUITE_FLAGS = [
  "--no-turbofan",
  "--single-threaded-gc",
  "--min-semi-space-size=16",
  "--initial-old-space-size=300",
] as const;
