// Replaces `AbortSignal.any` for frequent operations. Its result is a garbage collection root while
// it has a listener, so an operation that never ends would keep all that it references.

import { onAbort } from "./clock.ts";

/** Runs an operation with a signal that aborts when one of the sources does. */
export async function withLinkedSignal<T>(
  sources: readonly (AbortSignal | undefined)[],
  operation: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const linked = new AbortController();
  const unlinks = sources.map((source) => {
    if (source?.aborted === true) linked.abort(source.reason);
    return source && onAbort(source, () => linked.abort(source.reason));
  });
  try {
    return await operation(linked.signal);
  } finally {
    for (const unlink of unlinks) unlink?.();
  }
}
