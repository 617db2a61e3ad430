// transactions describe-producers: what a partition knows of the producers that write to it.

import { unwrap } from "@odradek/client";
import { printTabbed, producersOf, type TransactionsContext, trying } from "./context.ts";

const TITLES = [
  "ProducerId",
  "ProducerEpoch",
  "LatestCoordinatorEpoch",
  "LastSequence",
  "LastTimestamp",
  "CurrentTransactionStartOffset",
];

export async function describeProducers(context: TransactionsContext): Promise<void> {
  const { admin, flags, terminal } = context;
  const { topic = "", partition = 0, brokerId: node } = flags;
  const place = { topic, partition };
  const where = node === undefined ? "leader" : `broker ${node}`;
  const what = `Failed to describe producers for partition ${topic}-${partition} on ${where}`;
  const producers = await trying(what, async () =>
    unwrap((await producersOf(admin, [place], node)).get(place)),
  );
  if (flags.json === true) return terminal.print(JSON.stringify({ topic, partition, producers }));
  const rows = producers.map((one) => [
    one.producerId,
    one.producerEpoch,
    one.coordinatorEpoch,
    one.lastSequence,
    one.lastTimestamp,
    one.transactionStart ?? "None",
  ]);
  printTabbed(context, TITLES, rows);
}
