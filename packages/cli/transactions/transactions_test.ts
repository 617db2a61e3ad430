// The verbs of `transactions` against fake brokers: what they print, and what they end.

import { Admin } from "@odradek/client";
import {
  type TransactionLists,
  fakeTransactionLists,
} from "@odradek/client/testing/fake_transaction_lists";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
import { abortTransaction } from "./abort.ts";
import type { TransactionsFlags, TransactionsVerb } from "./context.ts";
import { describeTransaction } from "./describe.ts";
import { describeProducers } from "./describe_producers.ts";
import { findHanging } from "./find_hanging.ts";
import { forceTerminate } from "./force_terminate.ts";
import { listTransactions } from "./list.ts";

const test = suite("transactions");

/** Wall clock of the verbs: 20 minutes and 5 ms after 1970. */
const NOW = 1_200_005;

interface Ran {
  readonly out: string;
  /** Undefined: it went well. */
  readonly failure: string | undefined;
}

async function ran(
  verb: TransactionsVerb,
  flags: TransactionsFlags,
  { fake }: TransactionLists = fakeTransactionLists(),
): Promise<Ran> {
  const terminal = new MemoryTerminal();
  const admin = new Admin(fake.cluster({ callTimeoutMs: 1000 }));
  const running = verb({ admin, flags, terminal, now: () => NOW });
  const failure = await fake.clock.runFor(
    running.then(
      () => undefined,
      (error: Error) => error.message,
    ),
  );
  return { out: terminal.output, failure };
}

const place = { topic: "t", partition: 1 };
const forced = { ...place, startOffset: 9, force: true };
const pay = { transactionalId: "pay", coordinator: 2, producerId: 7, state: "Ongoing" };

test("transactions print tables as Kafka's tool does", async () => {
  const cases: [TransactionsVerb, TransactionsFlags, string[]][] = [
    [
      listTransactions,
      {},
      [
        "TransactionalId\tCoordinator\tProducerId\tTransactionState\t",
        "pay            \t2          \t7         \tOngoing         \t",
      ],
    ],
    [
      describeTransaction,
      { transactionalId: "pay" },
      [
        "CoordinatorId\tTransactionalId\tProducerId\tProducerEpoch\tTransactionState\t" +
          "TransactionTimeoutMs\tCurrentTransactionStartTimeMs\tTransactionDurationMs\t" +
          "TopicPartitions\t",
        "2            \tpay            \t7         \t3            \tOngoing         \t" +
          "60000               \t5                            \t1200000              \t" +
          "t-1            \t",
      ],
    ],
    [
      describeProducers,
      place,
      [
        "ProducerId\tProducerEpoch\tLatestCoordinatorEpoch\tLastSequence\tLastTimestamp\t" +
          "CurrentTransactionStartOffset\t",
        "7         \t3            \t-1                    \t4           \t-1           \t" +
          "9                            \t",
      ],
    ],
    [
      findHanging,
      { topic: "u" },
      [
        "Topic\tPartition\tProducerId\tProducerEpoch\tCoordinatorEpoch\tStartOffset\t" +
          "LastTimestamp\tDuration(min)\t",
        "u    \t0        \t8         \t0            \t-1              \t9          \t" +
          "-1           \t20           \t",
      ],
    ],
  ];
  for (const [verb, flags, lines] of cases) {
    const { out, failure } = await ran(verb, flags);
    assert.is(failure, undefined);
    assert.is(out, lines.map((line) => `${line}\n`).join(""));
  }
});

test("transactions give documents with --json", async () => {
  const { transactionStart, ...producer } = {
    producerId: 7,
    producerEpoch: 3,
    lastSequence: 4,
    lastTimestamp: -1,
    coordinatorEpoch: -1,
    transactionStart: 9,
  };
  const hanging = { producerId: 7, producerEpoch: 3, coordinatorEpoch: -1 };
  const cases: [TransactionsVerb, TransactionsFlags, unknown][] = [
    [listTransactions, {}, { transactions: [pay] }],
    [
      describeTransaction,
      { transactionalId: "pay" },
      {
        ...pay,
        producerEpoch: 3,
        timeoutMs: 60_000,
        startedMs: 5,
        durationMs: 1_200_000,
        partitions: [place],
      },
    ],
    [describeProducers, place, { ...place, producers: [{ ...producer, transactionStart }] }],
    [findHanging, place, { hanging: [] }],
    [abortTransaction, forced, { aborted: { ...place, ...hanging } }],
    [forceTerminate, { transactionalId: "pay" }, { terminated: "pay" }],
  ];
  for (const [verb, flags, expected] of cases) {
    const { out, failure } = await ran(verb, { ...flags, json: true });
    assert.is(failure, undefined);
    assert.equal(JSON.parse(out), expected);
  }
});

test("listTransactions passes its filters on", async () => {
  const given = fakeTransactionLists();
  await ran(listTransactions, { durationFilter: 7, transactionalIdPattern: "p.*" }, given);
  await ran(listTransactions, { durationFilter: -1 }, given);
  assert.equal(
    given.filters.map((one) => [one.durationFilter, one.transactionalIdPattern]).slice(1, 3),
    [
      [7n, "p.*"],
      [-1n, null],
    ],
  );
});

test("findHanging leaves out what a coordinator will end, and what is young", async () => {
  const hanging = async (flags: TransactionsFlags) => {
    const { out } = await ran(findHanging, { ...flags, json: true });
    return (JSON.parse(out) as { hanging: { topic: string }[] }).hanging.map(({ topic }) => topic);
  };
  assert.equal(await hanging({ topic: "t" }), []);
  assert.equal(await hanging({ brokerId: 1 }), ["u"]);
  assert.equal(await hanging({ brokerId: 2 }), []);
  assert.equal(await hanging({ topic: "u", maxTransactionTimeout: 20 }), ["u"]);
  assert.equal(await hanging({ topic: "u", maxTransactionTimeout: 21 }), []);
});

test("findHanging says if a broker has nothing to search, as one that does not exist", async () => {
  const { fake } = fakeTransactionLists();
  const terminal = new MemoryTerminal();
  const admin = new Admin(fake.cluster());
  for (const flags of [{ brokerId: 1 }, { brokerId: 77 }, { brokerId: 77, topic: "t" }]) {
    await fake.clock.runFor(findHanging({ admin, flags, terminal, now: () => NOW }));
  }
  assert.equal(terminal.remarks, [
    "Nothing was searched: broker 77 has no replicas of any topic",
    "Nothing was searched: broker 77 has no replicas of topic t",
  ]);
});

test("abortTransaction ends the one that begins at an offset, or a named one", async () => {
  const named = { producerId: 8, producerEpoch: 0, coordinatorEpoch: 5 };
  const cases: [TransactionsFlags, readonly unknown[]][] = [
    [forced, [7n, 3, 0]],
    [{ topic: "u", partition: 0, startOffset: 9 }, [8n, 0, 0]],
    [{ ...place, ...named }, [8n, 0, 5]],
  ];
  for (const [flags, expected] of cases) {
    const given = fakeTransactionLists();
    assert.equal(await ran(abortTransaction, flags, given), { out: "", failure: undefined });
    const [marker] = given.markers;
    assert.equal([marker?.producerId, marker?.producerEpoch, marker?.coordinatorEpoch], expected);
  }
});

test("abortTransaction rejects a live or committed transaction without --force", async () => {
  const cases: [state: string, producerEpoch: number, failure: RegExp | undefined][] = [
    ["Ongoing", 3, /it is live.*force-terminate pay.*--force/],
    ["PrepareCommit", 2, /state PrepareCommit.*--force/],
    ["CompleteCommit", 3, /state CompleteCommit.*--force/],
    ["CompleteCommit", 2, /state CompleteCommit.*--force/],
    ["CompleteCommit", 1, undefined],
    ["CompleteAbort", 2, undefined],
    ["Ongoing", 4, undefined],
  ];
  for (const [state, producerEpoch, expected] of cases) {
    const given = fakeTransactionLists({}, state);
    const flags = { ...place, producerId: 7, producerEpoch, coordinatorEpoch: 0 };
    const { failure } = await ran(abortTransaction, flags, given);
    assert.is(given.markers.length, expected === undefined ? 1 : 0, `${state} ${producerEpoch}`);
    if (expected !== undefined) assert.match(failure ?? "", expected);
  }
});

test("transactions say what is wrong", async () => {
  const cases: [TransactionsVerb, TransactionsFlags, RegExp][] = [
    [
      describeTransaction,
      { transactionalId: "x" },
      /^Failed to describe transaction state of transactional-id `x`: /,
    ],
    [
      describeProducers,
      { topic: "none", partition: 0 },
      /^Failed to describe producers for partition none-0 on leader: /,
    ],
    [abortTransaction, place, /^The transaction to abort must be identified either with --start/],
    [abortTransaction, { ...place, producerId: 1 }, /^Missing required argument --producer-epoch$/],
    [
      abortTransaction,
      { ...place, producerId: 1, producerEpoch: 1 },
      /^Missing required argument --coordinator-epoch$/,
    ],
    [
      abortTransaction,
      { ...place, startOffset: 5 },
      /^Could not find any open transactions starting at offset 5 on partition t-1$/,
    ],
    [
      abortTransaction,
      { ...place, producerId: 1, producerEpoch: 1, coordinatorEpoch: 1 },
      /^Failed to abort the transaction of producer 1 in partition t-1: /,
    ],
    [findHanging, {}, /requires either --topic or --broker-id to limit the scope of the search$/],
    [findHanging, { brokerId: 1, partition: 1 }, /^The --partition argument requires --topic/],
    [forceTerminate, {}, /^--transactional-id is required$/],
    [
      forceTerminate,
      { transactionalId: "x" },
      /^Failed to terminate the transaction of transactional-id `x`: .* does not exist/,
    ],
  ];
  for (const [verb, flags, words] of cases) {
    const { failure = "", out } = await ran(verb, flags);
    assert.match(failure, words);
    assert.is(out, "");
  }
});

test.run();
