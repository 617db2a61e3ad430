// The configuration of three nodes whose applications must survive the loss of one.

export const SETTINGS: readonly string[] = [
  "min.insync.replicas=2",
  "default.replication.factor=3",
  "offsets.topic.replication.factor=3",
  "transaction.state.log.replication.factor=3",
  "transaction.state.log.min.isr=2",
  "group.initial.rebalance.delay.ms=0",
  "group.streams.num.standby.replicas=1",
  "group.streams.min.session.timeout.ms=10000",
  "group.streams.session.timeout.ms=10000",
  "group.streams.min.heartbeat.interval.ms=1000",
  "group.streams.heartbeat.interval.ms=1000",
];
