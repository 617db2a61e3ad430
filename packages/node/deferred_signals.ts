// Protects a step of the start from the signals that end a node at once until it is ready.

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/**
 * Runs `work`, and then repeats the signals that arrived meanwhile. If it rejects, they are
 * dropped: the caller must exit, and can report the error first.
 */
export async function deferringSignals(work: () => Promise<void>): Promise<void> {
  const received = new Set<NodeJS.Signals>();
  const defer = (signal: NodeJS.Signals): void => {
    received.add(signal);
  };
  for (const signal of SIGNALS) process.on(signal, defer);
  try {
    await work();
  } finally {
    for (const signal of SIGNALS) process.off(signal, defer);
  }
  // Also if there are other listeners: that of a container's first process acts only when alone.
  for (const signal of received) process.kill(process.pid, signal);
}
