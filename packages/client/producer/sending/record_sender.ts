// The calls by which records are written: those of producers, and of transactions.

import type { CallOptions } from "../../cluster/connections.ts";
import type { Topic } from "../../serdes/topic.ts";
import type { Delivery, OffsetRange, ProducerRecord, TypedRecord } from "../record.ts";

export interface RecordSender {
  /**
   * Sends a record, and resolves when it is written. Records of a partition are written in call
   * order. Rejects with BrokerRefused if a broker rejects the record, with Fault "network" if it
   * may or may not have been written, with Fault "configuration" if it is invalid, and with Fault
   * "process" if too many records are already waiting.
   */
  send(record: ProducerRecord): Promise<Delivery>;
  /**
   * Sends a record, serialized by the topic's serdes. On abort or timeout the call rejects, but a
   * record in flight may still be written.
   */
  send<K, V>(
    topic: Topic<unknown, unknown, K, V>,
    record: TypedRecord<NoInfer<K>, NoInfer<V>>,
    options?: CallOptions,
  ): Promise<Delivery>;
  /**
   * Sends many records, and resolves with their offset ranges when all are written. An array
   * or Set is serialized before the call returns, so the caller may reuse it. An iterator is read
   * as buffer space becomes free. Rejects with SendAllError if some records cannot be written.
   */
  sendAll<K, V>(
    topic: Topic<unknown, unknown, K, V>,
    records: Iterable<TypedRecord<NoInfer<K>, NoInfer<V>>>,
    options?: CallOptions,
  ): Promise<OffsetRange[]>;
}
