// Memory that the C library keeps for later, given back to the system: after a burst it is several
// times what is in use.

import { koffi } from "../ffi.ts";

/** Of mallopt: how much may be free at the end of an arena before it is given back. */
const M_TRIM_THRESHOLD = -1;
/** The library's own bound on what it makes of it by itself. */
const KEPT_BYTES = 64 * 1024 * 1024;
const EAGER_KEPT_BYTES = 1024 * 1024;
/** The library looks at the end of an arena when so much or more becomes free. */
const FREED_BYTES = 96 * 1024;

const trim = find();
export const CAN_TRIM: boolean = trim !== undefined;

/**
 * Does nothing without the GNU C library. After an "eager" call, the library returns free memory at
 * once, until the next call without it.
 */
export function trimMemory(mode?: "eager"): void {
  trim?.(mode === "eager" ? EAGER_KEPT_BYTES : KEPT_BYTES);
}

function find(): ((keptBytes: number) => void) | undefined {
  try {
    const libc = koffi.load(null);
    const mallocTrim = libc.func("int malloc_trim(size_t pad)");
    const mallopt = libc.func("int mallopt(int param, int value)");
    const malloc = libc.func("void *malloc(size_t size)");
    const free = libc.func("void free(void *memory)");
    return (keptBytes) => {
      mallocTrim(0);
      // That leaves out the end of every arena but the first, and it is most of what is free.
      mallopt(M_TRIM_THRESHOLD, 0);
      free(malloc(FREED_BYTES));
      mallopt(M_TRIM_THRESHOLD, keptBytes);
    };
  } catch {
    // Not there: nothing is trimmed.
    return undefined;
  }
}
