// How long a replica waits for what.

/** The timeouts of the Raft protocol, in ms. */
export interface RaftConfig {
  /** `controller.quorum.election.timeout.ms`; a random time of up to the same length is added. */
  readonly electionTimeoutMs: number;
  /**
   * `controller.quorum.fetch.timeout.ms`: a follower starts an election after this long without a
   * response from its leader. A leader resigns after 1.5 times this without fetches from a
   * majority.
   */
  readonly fetchTimeoutMs: number;
  /** `controller.quorum.election.backoff.max.ms`: the maximum backoff after a lost election. */
  readonly electionBackoffMaxMs: number;
  /** `controller.quorum.request.timeout.ms`: the time after which a request is retried. */
  readonly requestTimeoutMs: number;
  /** `controller.quorum.retry.backoff.ms`: the backoff after a connection failure. */
  readonly retryBackoffMs: number;
  /** How long a leader without new records may hold a Fetch. */
  readonly fetchMaxWaitMs: number;
}

/** Kafka's defaults. */
export const DEFAULT_RAFT_CONFIG: RaftConfig = {
  electionTimeoutMs: 1000,
  fetchTimeoutMs: 2000,
  electionBackoffMaxMs: 1000,
  requestTimeoutMs: 2000,
  retryBackoffMs: 20,
  fetchMaxWaitMs: 500,
};
