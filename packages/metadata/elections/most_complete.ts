// Compares the logs of a partition's replicas, for the controller and for `leader-election`. As in
// Kafka's unclean recovery (KIP-966), the highest last leader epoch wins, and then the longest log.

export interface ComparedLog {
  /** The leader epoch of its last record; null if it is unknown or the log is empty. */
  readonly lastEpoch: number | null;
  /** Null if the log could not be read. Such a log never wins. */
  readonly endOffset: number | null;
}

/** Among equal logs, the first one wins. */
export function mostComplete<Log extends ComparedLog>(logs: readonly Log[]): Log | undefined {
  const ranked = logs
    .filter(({ endOffset }) => endOffset !== null)
    .sort((a, b) => (b.endOffset ?? 0) - (a.endOffset ?? 0));
  const [newest] = ranked
    .filter(({ lastEpoch }) => lastEpoch !== null)
    .sort((a, b) => (b.lastEpoch ?? 0) - (a.lastEpoch ?? 0));
  // A log that retention has emptied, or one in an old format, has only its offset to compare.
  return ranked.find((one) => one === newest || one.lastEpoch === null);
}
