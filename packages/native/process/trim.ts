// Memory that the C library keeps for later, given back to the system: after a burst it is several
// times what is in use.

import { koffi } from "../ffi.ts";

/** Of mallopt: how much may be free at the end of an arena before it is given back. */
const M_TRIM_THRESHOLD = -1;
/** The library's own bound on what it makes of it by itself. */
const KEPT_BYTES = 64 * 1024 * 1024;
/** The library looks at the end of an arena when so much or more becomes free. */
const FREED_BYTES = 96 * 1024;

const trim = find();
export const CAN_TRIM: boolean = trim !== undefined;

/** Does nothing where the library has no such function: it is the GNU one's. */
export function trimMemory(): void {
  trim?.();
}

function find(): (() => void) | undefined {
  try {
    const libc = koffi.load(null);
    const mallocTrim = libc.func("int malloc_trim(size_t pad)");
    const mallopt = libc.func("int mallopt(int param, int value)");
    const malloc = libc.func("void *malloc(size_t size)");
    const free = libc.func("void free(void *memory)");
    return () => {
      mallocTrim(0);
      // That leaves out the end of every arena but the first, and it is most of what is free.
      mallopt(M_TRIM_THRESHOLD, 0);
      free(malloc(FREED_BYTES));
      mallopt(M_TRIM_THRESHOLD, KEPT_BYTES);
    };
  } catch {
    // Not there: nothing is trimmed.
    return undefined;
  }
}
