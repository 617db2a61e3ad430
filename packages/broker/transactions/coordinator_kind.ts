// The transaction coordinator: its topic, state machine and settings.

import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { TRANSACTIONS_TOPIC } from "../cluster/internal_topics/definitions.ts";
import type { CoordinatorKind } from "../coordinators/kinds.ts";
import type { CoordinatorSettings } from "../coordinators/runtime/settings.ts";
import { transactionsFold } from "./fold.ts";
import { MarkerDriver } from "./markers/marker_driver.ts";
import type { TransactionSettings, TransactionTypes } from "./types.ts";

/** The time for which records are collected is chosen by the load. */
const AUTOMATIC = -1;

/** Kafka's number of no compression. */
const UNCOMPRESSED = 0;

/** The coordinators of transactions, whose keys are transactional ids. */
export const TRANSACTIONS: CoordinatorKind<TransactionTypes> = {
  keyType: 1,
  lookup: {
    since: 1,
    operation: "Describe",
    resource: (name) => ({ type: "TransactionalId", name }),
    denial: "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
  },
  topic: TRANSACTIONS_TOPIC,
  fold: transactionsFold,
  driver: (services) => new MarkerDriver(services),
  settings: transactionSettings,
};

function transactionSettings(config: ResolvedConfig): CoordinatorSettings<TransactionSettings> {
  return {
    lingerMs: AUTOMATIC,
    commitTimeoutMs: config.value("request.timeout.ms"),
    loadBytes: config.value("transaction.state.log.load.buffer.size"),
    codec: UNCOMPRESSED,
    choresMs: config.value("transaction.remove.expired.transaction.cleanup.interval.ms"),
    decisions: {
      timeoutCheckMs: config.value("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
      idExpirationMs: config.value("transactional.id.expiration.ms"),
      addWaitMs: config.value("add.partitions.to.txn.retry.backoff.max.ms"),
    },
  };
}
