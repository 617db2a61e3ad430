// What statx reports and Node does not: the parts of a device number, and whether a file has a
// real birth time.

import { koffi } from "../ffi.ts";

const STATX_BTIME = 0x800;
const STATX_BYTES = 256;
/** Within `struct statx`. */
const [MASK_AT, DEVICE_MAJOR_AT, DEVICE_MINOR_AT] = [0, 0x88, 0x8c];
const [BIRTH_SECONDS_AT, BIRTH_NANOS_AT] = [0x50, 0x58];
const AT_FDCWD = -100;

const statx = process.platform === "linux" ? find() : undefined;

export function hasStatx(): boolean {
  return statx?.(AT_FDCWD, "/", 0, 0, new Uint8Array(STATX_BYTES)) === 0;
}

/** The device number of a path's volume, as `major:minor`. Undefined without statx. */
export function deviceOf(path: string): string | undefined {
  const bytes = new Uint8Array(STATX_BYTES);
  if (statx?.(AT_FDCWD, path, 0, 0, bytes) !== 0) return undefined;
  const found = new DataView(bytes.buffer);
  return `${found.getUint32(DEVICE_MAJOR_AT, true)}:${found.getUint32(DEVICE_MINOR_AT, true)}`;
}

/** Birth time in ns since 1970; 0 if the kernel or the file system does not provide it. */
export function birthTimeOf(path: string): bigint {
  const bytes = new Uint8Array(STATX_BYTES);
  if (statx?.(AT_FDCWD, path, 0, STATX_BTIME, bytes) !== 0) return 0n;
  const found = new DataView(bytes.buffer);
  if ((found.getUint32(MASK_AT, true) & STATX_BTIME) === 0) return 0n;
  const nanos = BigInt(found.getUint32(BIRTH_NANOS_AT, true));
  return found.getBigInt64(BIRTH_SECONDS_AT, true) * 1_000_000_000n + nanos;
}

function find(): ((...args: unknown[]) => number) | undefined {
  try {
    return koffi
      .load(null)
      .func("int statx(int directory, const char *path, int flags, uint32_t mask, void *found)");
  } catch {
    // An older C library.
    return undefined;
  }
}
