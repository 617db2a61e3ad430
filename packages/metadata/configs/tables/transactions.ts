// Transactions, their coordinator, and what partitions remember of producers.

import { boolean, int, short, table } from "../definition.ts";

export const TRANSACTIONS = table({
  // The log of transactions.
  "transaction.state.log.num.partitions": int(50, { min: 1, importance: "high" },
    "Partition count of `__transaction_state`. Do not change it once the topic exists."),
  "transaction.state.log.replication.factor": short(3, { min: 1, importance: "high" },
    "Replication factor of `__transaction_state`. If unset, the topic starts with one replica " +
      "per broker, up to the default, and gains replicas as brokers join."),
  "transaction.state.log.min.isr": int(2, { min: 1, importance: "high" },
    "Minimum ISR size of `__transaction_state`. If unset, one replica is enough until the " +
      "topic has all its replicas."),
  "transaction.state.log.segment.bytes": int(104_857_600, { min: 1, importance: "high" },
    "Segment size, in bytes, of `__transaction_state`. Small segments speed up compaction and " +
      "loading."),
  "transaction.state.log.load.buffer.size": int(5_242_880,
    { min: 1, importance: "high" },
    "Read size, in bytes, for loading transactions. A larger batch is still read whole."),

  // Transactions.
  "transaction.max.timeout.ms": int(900_000, { min: 1, importance: "high" },
    "Maximum transaction timeout, in ms, that a producer may request."),
  "transaction.abort.timed.out.transaction.cleanup.interval.ms": int(10_000,
    { min: 1, importance: "low" },
    "How often, in ms, timed-out transactions are aborted."),
  "transaction.remove.expired.transaction.cleanup.interval.ms": int(3_600_000,
    { min: 1, importance: "low" },
    "How often, in ms, expired transactional ids are removed."),
  "transactional.id.expiration.ms": int(604_800_000, { min: 1, importance: "high" },
    "How long, in ms, a transactional id is kept after its last use."),
  "transaction.partition.verification.enable": boolean(true, { importance: "low", scope: "both" },
    "Whether a leader verifies a transaction with its coordinator before it appends the first " +
      "records (KIP-890)."),
  "transaction.two.phase.commit.enable": boolean(false, { importance: "low", noEffect: true },
    "Enables participation in an external two-phase commit (KIP-939)."),
  "add.partitions.to.txn.retry.backoff.ms": int(20, { min: 1, importance: "high" },
    "Maximum backoff, in ms, between attempts to add a partition at another broker's coordinator."),
  "add.partitions.to.txn.retry.backoff.max.ms": int(100, { min: 0, importance: "high" },
    "How long, in ms, a new transaction waits for the markers of its producer's previous one."),

  // Producers.
  "producer.id.expiration.ms": int(86_400_000, { min: 1, importance: "low", scope: "both" },
    "How long, in ms, a partition keeps a producer's state after its last batch."),
  "producer.id.expiration.check.interval.ms": int(600_000,
    { min: 1, importance: "low", internal: true },
    "How often, in ms, expired producer ids are removed."),
});
