// The range of the epochs of all but classic groups, and how often their members heartbeat.

/**
 * The group epoch and assignment epoch of a new group, as in Kafka. Members get the assignment
 * epoch, and would take a lower one for that of a join or a leave.
 */
export const INITIAL_EPOCH = 1;

/**
 * Epochs have 31 bits, and a faulty client can raise one with each heartbeat. The next check for
 * expired offsets restarts a group that has reached this epoch; the margin lasts for hours.
 */
export const RESTART_EPOCH = 2 ** 31 - 2 ** 28;

/** The heartbeat interval while a background assignment is in progress. */
const ASSIGNING_INTERVAL_MS = 500;

export interface HeartbeatSituation {
  /** The group's configured interval. */
  readonly intervalMs: number;
  /** `odradek.group.rebalance.heartbeat.interval.ms`. */
  readonly rebalanceIntervalMs: number | null;
  /** Whether an assignment is being computed or written in the background. */
  readonly isAssigning: boolean;
  /** Whether the member has its target at the group epoch. */
  readonly isSettled: boolean;
  /** The time since the last assignment. */
  readonly assignmentAgeMs: number;
}

/** Each step of a rebalance waits for a heartbeat, and one rebalance often follows another. */
export function nextHeartbeatMs(situation: HeartbeatSituation): number {
  const { intervalMs, rebalanceIntervalMs, isAssigning, isSettled, assignmentAgeMs } = situation;
  const isRebalancing = !isSettled || Math.abs(assignmentAgeMs) < intervalMs;
  return Math.min(
    intervalMs,
    isAssigning ? ASSIGNING_INTERVAL_MS : intervalMs,
    isRebalancing ? (rebalanceIntervalMs ?? intervalMs) : intervalMs,
  );
}
