// The metrics of a reactor's share state and dead letters.

export class ShareStateCounts {
  /** Writes that share coordinators of this broker have committed for requests on this reactor. */
  shareStateWrites = 0;
  /** Calls to a share coordinator that failed after all retries. */
  shareStateFailures = 0;
  deadLettersWritten = 0;
  /** Dead letters that lack the key and value, or were not written because the topic was unset. */
  deadLettersIncomplete = 0;
  /** Failed attempts to write a batch of dead letters. */
  deadLetterFailures = 0;
  /** A gauge: the records whose dead letters are not committed yet. */
  deadLettersPending = 0;
}
