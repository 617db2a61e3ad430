// The series whose values differ from Kafka's, and why. docs/reference/metric_differences.md has
// the same rows.

/** Undefined: the series is absent. */
type Condition = (ours: number | undefined, kafka: number | undefined) => boolean;

export interface Difference {
  readonly subject: string;
  readonly series: RegExp;
  /** Whether the reason explains these values. */
  readonly holds: Condition;
  readonly reason: string;
}

const both: Condition = (ours, kafka) => ours !== undefined && kafka !== undefined;
const onlyKafka: Condition = (ours) => ours === undefined;
const always: Condition = () => true;

/** The APIs that nodes or kafka_exporter use. The workload's errors must still be equal. */
const NODE_APIS = String.raw`ApiVersions Metadata ListOffsets OffsetFetch Fetch FetchFollower
  Envelope Broker\w+ Controller\w+ Vote \w+QuorumEpoch \w+RaftVoter AlterPartition\w*
  IncrementalAlterConfigs WriteShareGroupState`.split(/\s+/);
const NODE_REQUESTS = new RegExp(
  String.raw`requestmetrics\w+\{(?!error=(OFFSET_OUT_OF_RANGE|UNKNOWN_TOPIC_OR_PARTITION))` +
    `.*(request=(${NODE_APIS.join("|")})|node=[23],request=FetchConsumer)[,}]`,
);

export const DIFFERENCES: readonly Difference[] = [
  {
    subject: "`kafka_cluster_partition_*`",
    series: /^kafka_cluster_partition_/,
    holds: (ours, kafka) => ours === undefined && kafka === 0,
    reason: "Only the leader reports them. Kafka's followers report 0.",
  },
  {
    subject: "`laststableoffsetlag`",
    series: /laststableoffsetlag\{node=[23],partition=0,topic=orders/,
    holds: onlyKafka,
    reason: "Only the leader reports it. Kafka's followers repeat its value.",
  },
  {
    subject: "`kafka_log_log_*`",
    series: /topic=__cluster_metadata/,
    holds: onlyKafka,
    reason: "The metadata log has only the quorum metrics.",
  },
  {
    subject: "`kafka_consumergroup_*`",
    series: /consumergroup=(workers|modern)/,
    holds: (_, kafka) => kafka === undefined,
    reason: "They cover all group types. kafka_exporter uses the API of classic groups.",
  },
  {
    subject: "`kafka_consumergroup_lag_sum`",
    series: /lag_sum.*topic=lonely/,
    holds: (ours, kafka) => ours === undefined && kafka === 0,
    reason: "It sums the known lags. If there are none, it is absent; kafka_exporter reports 0.",
  },
  {
    subject: "`totalfetchrequests`",
    series: /totalfetchrequests/,
    holds: both,
    reason: "Idle partitions of a fetch session are not read, and so not counted.",
  },
  {
    subject: "`bytesout`",
    series: /_bytesout_total\{node=[23](,topic=(lonely|moving))?\}/,
    holds: (ours = 0, kafka = 0) => ours > kafka,
    reason: "A coordinator fetches records from other brokers to measure lag in seconds.",
  },
  {
    subject: "`purgatorysize`",
    series: /purgatorysize\{delayedOperation=(Fetch|Produce|ShareFetch),/,
    holds: both,
    reason:
      "It counts waiting requests. Kafka counts each once per partition, and until it is " +
      "purged.",
  },
  {
    subject: "`purgatorysize`",
    series: /purgatorysize\{delayedOperation=(AlterAcls|Remote)/,
    holds: onlyKafka,
    reason: "ACL changes and remote reads have no purgatory.",
  },
  {
    subject: "`raftchannelmetrics_*`",
    series: /raftchannelmetrics/,
    holds: both,
    reason:
      "The node that serves a quorum request counts it. In Kafka the sender does, so incoming " +
      "and outgoing are swapped.",
  },
  {
    subject: "`sharepartitionmetrics_*`",
    series: /sharepartitionmetrics/,
    holds: (ours, kafka) => (ours ?? 0) === (kafka ?? 0),
    reason: "They are totals per broker, without group, topic and partition.",
  },
  {
    subject: "`*_group_count`, `numgroups*`",
    series: /(group_count|numgroups(empty)?)\{node=1/,
    holds: (ours, kafka) => ours === 1 && kafka === 0,
    reason: "They are at most ten seconds old. Kafka updates them less often.",
  },
  {
    subject: "`max_clean_time_secs`",
    series: /max_clean_time_secs/,
    holds: (ours, kafka = 0) => ours === 0 && kafka < 0,
    reason: "It is 0 before the first compaction. Kafka reports a negative number.",
  },
  {
    subject: "`isrexpands`",
    series: /isrexpands_total\{node=2/,
    holds: (ours, kafka) => ours === 1 && kafka === 0,
    reason: "Kafka misses an expansion if the metadata arrives before the controller's response.",
  },
  {
    subject: "`underminisr`, `atminisr`",
    series: /minisr(partitioncount\{node=2|\{node=2,partition=0,topic=moving)/,
    holds: (ours = Number.NaN, kafka = Number.NaN) => Math.abs(ours - kafka) === 1,
    reason: "A replica that is being added does not raise the effective minimum ISR.",
  },
  {
    subject: "quantiles",
    series: /quantile=|commit_latency/,
    holds: always,
    reason:
      "They cover the last one or two minutes, and are absent without samples. Kafka keeps old " +
      "values, or reports 0.",
  },
  {
    subject: "request counts",
    series: NODE_REQUESTS,
    holds: both,
    reason:
      "Nodes send each other a different number of requests, and any controller can be the " +
      "active one. A call to a local share or transaction coordinator is no request.",
  },
  {
    subject: "`AddPartitionsToTxn` requests",
    series: /requestmetrics\w+\{(error=NONE,)?node=1,request=AddPartitionsToTxn[,}]/,
    holds: (ours, kafka = 0) => ours === 0 && kafka > 0,
    reason: "A leader calls its own transaction coordinator directly. Kafka sends it a request.",
  },
  {
    subject: "quorum state",
    series: /raftmetrics_(current_(leader|vote|epoch)|high_|log_end)|record_?offset/,
    holds: both,
    reason: "Elections and the number of metadata records vary between runs.",
  },
  {
    subject: "progress of a move",
    series: /maxlag|replicationbytes(in_total\{node=1|out_total\{node=2)|_log_.*node=1,.*=moving/,
    holds: (ours = 0, kafka = 0) => ours > 0 && kafka > 0,
    reason: "It depends on the time of the scrape.",
  },
  {
    subject: "rates of quotas",
    series: /_byte_rate|_request_time|_throttle_time|controllermutation/,
    holds: always,
    reason: "They depend on the time of the scrape. Kafka creates a series at its first use.",
  },
  {
    subject: "resource usage",
    series: /idle_percent|linux_disk|logflush|_connection_|records_rate|last_run_ms|queuesize/,
    holds: both,
    reason: "Threads, syncs, connections between nodes and their timing differ.",
  },
];
