// The scenarios of share groups, with the broker settings that they need.

export interface ScenarioSet {
  /** Broker configs, `key=value` each. */
  readonly settings: readonly string[];
  /** Scenarios that can run on one broker at the same time. */
  readonly names: readonly string[];
}

const COMMON = [
  "num.partitions=2",
  "offsets.topic.num.partitions=1",
  "transaction.state.log.num.partitions=1",
  "share.coordinator.state.topic.num.partitions=1",
  // Kafka's default, which the embedded broker would otherwise replace.
  "group.share.assignment.interval.ms=1000",
];

export const SHARE_SETS: readonly ScenarioSet[] = [
  {
    settings: [
      ...COMMON,
      "group.share.min.record.lock.duration.ms=1000",
      "group.share.min.session.timeout.ms=1000",
      "group.share.min.heartbeat.interval.ms=100",
      "log.cleaner.backoff.ms=500",
    ],
    names: [
      "share/membership",
      "share/other_groups",
      "share/sessions",
      "share/acquiring",
      "share/acknowledging",
      "share/locks",
      "share/log",
      "share/dead_letters",
      "share/coordinator",
      "share/offsets",
    ],
  },
  {
    settings: [
      ...COMMON,
      "group.share.max.size=2",
      "group.share.max.share.sessions=2",
      "share.coordinator.state.topic.prune.interval.ms=2000",
    ],
    names: ["share/configs"],
  },
];

export const SHARE_SCENARIOS: readonly string[] = SHARE_SETS.flatMap(({ names }) => names);

/** Returns the sets that have any of the scenarios, each reduced to those. */
export function shareSetsOf(scenarios: readonly string[]): ScenarioSet[] {
  return SHARE_SETS.map(({ settings, names }) => ({
    settings,
    names: names.filter((name) => scenarios.includes(name)),
  })).filter(({ names }) => names.length > 0);
}
