// transactions find-hanging: transactions that are open in partitions, but of which their
// coordinators know nothing. They keep readers of committed records from going on.

import type { TopicPartition } from "@odradek/base";
import { type Admin, BrokerRefused, type DescribedProducer, unwrap } from "@odradek/client";
import { Failure } from "../failure.ts";
import { printTabbed, producersOf, type TransactionsContext, trying } from "./context.ts";

const TITLES = [
  "Topic",
  "Partition",
  "ProducerId",
  "ProducerEpoch",
  "CoordinatorEpoch",
  "StartOffset",
  "LastTimestamp",
  "Duration(min)",
];

const MINUTE_MS = 60_000;
const DEFAULT_TIMEOUT_MIN = 15;
/** Partitions of one request. */
const BATCH = 500;

type OpenTransaction = TopicPartition & DescribedProducer;

export async function findHanging(context: TransactionsContext): Promise<void> {
  const { admin, flags, terminal, now } = context;
  const places = await placesToSearch(context);
  const { maxTransactionTimeout = DEFAULT_TIMEOUT_MIN, brokerId } = flags;
  if (places.length === 0 && brokerId !== undefined) {
    const what = flags.topic === undefined ? "any topic" : `topic ${flags.topic}`;
    terminal.remark(`Nothing was searched: broker ${brokerId} has no replicas of ${what}`);
  }
  const beforeMs = now() - maxTransactionTimeout * MINUTE_MS;
  const open: OpenTransaction[] = [];
  for (let i = 0; i < places.length; i += BATCH) {
    const some = places.slice(i, i + BATCH);
    open.push(...(await openTransactions(admin, some, { node: brokerId })));
  }
  const old = open.filter(({ lastTimestamp }) => lastTimestamp < beforeMs);
  const isExpected = await expectedEnds(admin, old);
  const hanging = old.filter((one) => !isExpected(one));
  if (flags.json === true) return terminal.print(JSON.stringify({ hanging }));
  const rows = hanging.map((one) => [
    one.topic,
    one.partition,
    one.producerId,
    one.producerEpoch,
    one.coordinatorEpoch,
    one.transactionStart ?? -1,
    one.lastTimestamp,
    Math.floor((now() - one.lastTimestamp) / MINUTE_MS),
  ]);
  printTabbed(context, TITLES, rows);
}

async function placesToSearch({ admin, flags }: TransactionsContext): Promise<TopicPartition[]> {
  const { topic, partition, brokerId } = flags;
  if (topic === undefined && brokerId === undefined) {
    throw new Failure(
      "The `find-hanging` command requires either --topic or --broker-id to limit the scope of " +
        "the search",
    );
  }
  if (partition !== undefined) {
    if (topic !== undefined) return [{ topic, partition }];
    throw new Failure("The --partition argument requires --topic to be provided");
  }
  const names = topic === undefined ? (await admin.listTopics()).map(({ name }) => name) : [topic];
  const described = await trying(`Failed to describe ${names.length} topics`, async () => {
    const topics = await admin.describeTopics(names);
    return names.map((name) => unwrap(topics.get(name)));
  });
  return described.flatMap(({ name, partitions }) =>
    partitions
      .filter(({ replicas }) => brokerId === undefined || replicas.includes(brokerId))
      .map((one) => ({ topic: name, partition: one.partition })),
  );
}

async function openTransactions(
  admin: Admin,
  places: readonly TopicPartition[],
  { node }: { readonly node: number | undefined },
): Promise<OpenTransaction[]> {
  const where = node === undefined ? "" : ` on broker ${node}`;
  const what = `Failed to describe producers for ${places.length} partitions${where}`;
  return await trying(what, async () => {
    const producers = await producersOf(admin, places, node);
    return places.flatMap((place) =>
      unwrap(producers.get(place))
        .filter(({ transactionStart }) => transactionStart !== undefined)
        .map((one) => ({ ...place, ...one })),
    );
  });
}

/** Tells of which transactions a coordinator will still write the end. */
async function expectedEnds(
  admin: Admin,
  open: readonly OpenTransaction[],
): Promise<(one: OpenTransaction) => boolean> {
  if (open.length === 0) return () => false;
  const producerIds = [...new Set(open.map(({ producerId }) => producerId))];
  const what = `Failed to list transactions for ${producerIds.length} producers`;
  const listed = await trying(what, () => admin.listTransactions({ producerIds }));
  const ids = listed.map(({ transactionalId }) => transactionalId);
  const described = await admin.describeTransactions(ids);
  const expected = new Set<string>();
  for (const outcome of described.values()) {
    // It has expired meanwhile.
    if (outcome instanceof BrokerRefused && outcome.error === "TRANSACTIONAL_ID_NOT_FOUND")
      continue;
    const { producerId, partitions } = await trying(
      `Failed to describe ${ids.length} transactions`,
      async () => unwrap(outcome),
    );
    for (const place of partitions) expected.add(keyOf({ producerId, ...place }));
  }
  return (one) => expected.has(keyOf(one));
}

function keyOf(one: TopicPartition & Pick<DescribedProducer, "producerId">): string {
  return `${one.producerId} ${one.partition} ${one.topic}`;
}
