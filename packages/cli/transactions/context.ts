// What the verbs of `transactions` work with, and how they print.

import type { TopicPartition } from "@odradek/base";
import { onOneLine } from "@odradek/base/texts/one_line";
import { type Admin, unwrap } from "@odradek/client";
import { BrokerRefused } from "@odradek/client/refused";
import { offlineError } from "@odradek/operations/groups/log_offsets";
import { Failure } from "../failure.ts";
import type { Terminal } from "../terminal.ts";

/** All verbs together; each declares the few that it knows. */
export interface TransactionsFlags {
  readonly json?: boolean;
  readonly durationFilter?: number;
  readonly transactionalIdPattern?: string;
  readonly transactionalId?: string;
  readonly topic?: string;
  readonly partition?: number;
  readonly brokerId?: number;
  readonly startOffset?: number;
  readonly producerId?: number;
  readonly producerEpoch?: number;
  readonly coordinatorEpoch?: number;
  readonly force?: boolean;
  /** Minutes. */
  readonly maxTransactionTimeout?: number;
}

export interface TransactionsContext {
  readonly admin: Admin;
  readonly flags: TransactionsFlags;
  readonly terminal: Terminal;
  /** Wall clock, ms. */
  readonly now: () => number;
}

export type TransactionsVerb = (context: TransactionsContext) => Promise<void>;

/** The producers on `node`, or else on the leaders. A partition without a leader fails at once. */
export async function producersOf(
  admin: Admin,
  places: readonly TopicPartition[],
  node?: number,
): ReturnType<Admin["describeProducers"]> {
  if (node === undefined) {
    const topics = await admin.describeTopics([...new Set(places.map(({ topic }) => topic))]);
    const offline = places.filter(({ topic, partition }) => {
      const found = unwrap(topics.get(topic)).partitions[partition];
      return found !== undefined && found.leader === undefined;
    });
    if (offline.length > 0) throw offlineError(offline);
  }
  return await admin.describeProducers(places, { node });
}

/** Tells what a broker has refused as a Failure of `what`. */
export async function trying<T>(what: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    if (!(error instanceof BrokerRefused)) throw error;
    throw new Failure(`${what}: ${error.message}`, { cause: error });
  }
}

/** As Kafka's tool: each column as wide as its longest value, and a tab behind it. */
export function printTabbed(
  { terminal }: Pick<TransactionsContext, "terminal">,
  titles: readonly string[],
  rows: readonly (readonly (string | number)[])[],
): void {
  const table = rows.map((row) => row.map((cell) => onOneLine(String(cell))));
  const widths = titles.map((title, i) =>
    Math.max(title.length, ...table.map((row) => row[i]?.length ?? 0)),
  );
  const line = (row: readonly string[]): string =>
    row.map((text, i) => `${text.padEnd(widths[i] ?? 0)}\t`).join("");
  terminal.print(terminal.paint("title", line(titles)));
  for (const row of table) terminal.print(line(row));
}
