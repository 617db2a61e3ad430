// Warns of valid records that probably do not mean what the application intends.

import type { Connections } from "../../cluster/connections.ts";
import type { OutgoingRecord } from "./outgoing_record.ts";

/** The warnings for one topic. Each is given once. */
export class RecordWarnings {
  readonly #cluster: Connections;
  readonly #topic: string;
  #hasWarnedOfPartition = false;

  constructor(cluster: Connections, topic: string) {
    this.#cluster = cluster;
    this.#topic = topic;
  }

  check(record: OutgoingRecord): void {
    if (!this.#hasWarnedOfPartition && record.isConsumed) this.#warnOfPartition();
  }

  /** A consumed record is a valid argument, but its `partition` bypasses the partitioner. */
  #warnOfPartition(): void {
    this.#hasWarnedOfPartition = true;
    const what = `A consumed record is sent to topic ${this.#topic} with its original partition`;
    const message = `${what}. Pass only { key, value, headers } to partition by key`;
    this.#cluster.settings.onWarning({ code: "ODRADEK_COPIED_PARTITION", message });
  }
}
