// Loads the optional native addons. If one is missing or cannot run here, JavaScript does the same
// work more slowly. An instruction that the CPU lacks raises SIGILL, which cannot be caught, so the
// CPU is checked before any addon is loaded.

import { createRequire } from "node:module";

export interface AddonHost {
  readonly platform: string;
  readonly arch: string;
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** Returns undefined for a file that cannot be read. */
type ReadFile = (path: string) => Buffer | undefined;

const AT_HWCAP = 16;
const HWCAP_ATOMICS = 1 << 8;
/** An entry of the auxiliary vector is a 64-bit type and a 64-bit value. */
const AUXV_ENTRY_BYTES = 16;

/** Undefined: it does not load here. */
export function native<T>(library: string): T | undefined {
  try {
    if (addonObstacle() !== undefined) return undefined;
    return createRequire(import.meta.url)(library) as T;
  } catch {
    return undefined;
  }
}

/** Why no optional addon may be loaded; undefined if they may. */
export function addonObstacle(
  { platform, arch, env }: AddonHost = process,
  read: ReadFile = readIfPossible,
): string | undefined {
  if (env["ODRADEK_NO_ADDONS"]) return "ODRADEK_NO_ADDONS is set";
  // Prebuilt addons may assume ARMv8.1, which macOS and current versions of Windows require anyway.
  if (arch !== "arm64" || platform === "darwin" || platform === "win32") return undefined;
  const isCapable = hasAtomics(read);
  if (isCapable === undefined) return "the CPU's features cannot be read from /proc";
  return isCapable ? undefined : "the CPU lacks the atomic instructions of ARMv8.1";
}

/** Applies the same rule to libraries that load their own addon. Call it before they are loaded. */
export function restrictLibraryAddons(): void {
  if (addonObstacle() !== undefined) process.env["MSGPACKR_NATIVE_ACCELERATION_DISABLED"] = "true";
}

function hasAtomics(read: ReadFile): boolean | undefined {
  // An emulator may show the host's cpuinfo, but always its own vector.
  const vector = read("/proc/self/auxv") ?? Buffer.alloc(0);
  for (let at = 0; at + AUXV_ENTRY_BYTES <= vector.length; at += AUXV_ENTRY_BYTES) {
    if (vector.readUInt32LE(at) !== AT_HWCAP) continue;
    return (vector.readUInt32LE(at + 8) & HWCAP_ATOMICS) !== 0;
  }
  // A process that has changed its user, or has file capabilities, cannot read its vector.
  const cores = String(read("/proc/cpuinfo")).match(/^Features\s*:.*/gm);
  return cores?.every((features) => /\batomics\b/.test(features));
}

function readIfPossible(path: string): Buffer | undefined {
  try {
    return process.getBuiltinModule("node:fs").readFileSync(path);
  } catch {
    return undefined;
  }
}
