// Warns of valid records that probably do not mean what the application intends.

import { misspellings, type OptionContext } from "../../options/check_options.ts";
import type { OutgoingRecord } from "./outgoing_record.ts";

const NAMES = {
  of: "a record",
  known: { key: true, value: true, headers: true, partition: true, timestamp: true },
} as const;

/** The warnings for one topic. Each is given once. */
export class RecordWarnings {
  readonly #cluster: OptionContext;
  readonly #topic: string;
  #hasCheckedNames = false;
  #hasWarnedOfPartition = false;

  constructor(cluster: OptionContext, topic: string) {
    this.#cluster = cluster;
    this.#topic = topic;
  }

  /** Runs for every record, so it checks the field names of the first one only. */
  check(record: OutgoingRecord): void {
    if (!this.#hasCheckedNames && record.source !== undefined) this.#checkNames(record.source);
    if (!this.#hasWarnedOfPartition && record.isConsumed) this.#warnOfPartition();
  }

  /** Other fields are not reported, because consumed records and domain objects have them. */
  #checkNames(source: object): void {
    this.#hasCheckedNames = true;
    for (const [name, meant] of misspellings(source, NAMES)) {
      const what = `Unknown field "${name}" of a record for topic ${this.#topic} is ignored`;
      const message = `${what}: use ${meant}`;
      this.#cluster.settings.onWarning({ code: "ODRADEK_UNKNOWN_OPTION", message });
    }
  }

  /** A consumed record is a valid argument, but its `partition` bypasses the partitioner. */
  #warnOfPartition(): void {
    this.#hasWarnedOfPartition = true;
    const what = `A consumed record is sent to topic ${this.#topic} with its original partition`;
    const message = `${what}. Pass only { key, value, headers } to partition by key`;
    this.#cluster.settings.onWarning({ code: "ODRADEK_COPIED_PARTITION", message });
  }
}
