// Decides which writes a simulated disk reports as slow.

/**
 * A third of the appends are staged, however small they are. A length of 0 tests whether every
 * write must wait, which would keep the broker from ever coalescing appends.
 */
export function isSimulatedWriteSlow(length: number): boolean {
  return length > 0 && length % 3 === 0;
}
