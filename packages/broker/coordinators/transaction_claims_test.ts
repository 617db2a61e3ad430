// Records of a coordinator join a transaction while that is open, and not after its end.

import { configOf } from "@odradek/metadata/configs/mod";
import type { ErrorName } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { BrokerLinks } from "../cluster/broker_links.ts";
import { GROUPS } from "../groups/coordinator_kind.ts";
import type { MembershipQuestion } from "../partitions/serving/transaction_entry.ts";
import type { ShareStateClient } from "./share_state.ts";
import { OFFSETS_TOPIC } from "../cluster/internal_topics/definitions.ts";
import { type CallOutcome, isRefused } from "../calls/refused.ts";
import { testUuid } from "../testing/images.ts";
import { TALLY_SETTINGS, tallyFold, type TallyReply } from "../testing/tally_fold.ts";
import { openPartition, simulatedWorld } from "../testing/world.ts";
import { noEffects } from "./driver.ts";
import { OwnCoordinators } from "./own_coordinators.ts";

const test = suite("coordinators/transaction_claims");

const TOPIC = "__tallies";
const AT = { topicId: testUuid(1), partition: 0 };
const PRODUCER = { producerId: 7, producerEpoch: 3 };

async function bench(isEnabled = true) {
  const world = simulatedWorld();
  const questions: (MembershipQuestion & { answer(error: ErrorName): void })[] = [];
  const ask = (question: MembershipQuestion): Promise<ErrorName> =>
    new Promise((answer) => questions.push({ ...question, answer }));
  const config = configOf({});
  const topic = { ...OFFSETS_TOPIC, name: TOPIC };
  const own = new OwnCoordinators({
    kinds: [
      { ...GROUPS, topic, fold: tallyFold, driver: noEffects, settings: () => TALLY_SETTINGS },
    ],
    config: () => config,
    clock: world.clock,
    links: {} as BrokerLinks,
    shareState: {} as ShareStateClient,
    transactions: { ask, isEnabled: () => isEnabled },
    warn: (message) => assert.unreachable(message),
  });
  const partition = await openPartition(world, { topic: TOPIC, ...AT });
  own.roleChanged(partition);
  await world.clock.runUntil(world.clock.monotonic() + 10);
  const join = async (adds = false): Promise<string | number> => {
    const command = { type: "addIn", name: "a", amount: 1, transaction: PRODUCER };
    return told(await own.ask(AT, command, { ...PRODUCER, transactionalId: "id", adds }));
  };
  const end = () => {
    const marker = { producerId: 7, epoch: 3, coordinatorEpoch: 1, isCommit: true };
    return own.endTransaction(AT, { ...marker, raisesEpoch: false });
  };
  return { world, questions, join, end, log: partition.log };
}

function told(outcome: CallOutcome<object>): string | number {
  return isRefused(outcome) ? outcome.refused : (outcome as TallyReply).sum;
}

test("a transaction is confirmed once, and another one anew", async () => {
  const { world, questions, join, end } = await bench();
  const first = [join(), join()];
  assert.equal(
    questions.map(({ answer: _, ...question }) => question),
    [{ transactionalId: "id", producerId: 7, epoch: 3, topic: TOPIC, partition: 0, adds: false }],
  );
  questions[0]?.answer("NONE");
  assert.equal(await world.settle(Promise.all(first)), [0, 0]);
  assert.is(await world.settle(join()), 0);
  await world.settle(end());
  const next = join(true);
  assert.equal([questions.length, questions[1]?.adds], [2, true]);
  questions[1]?.answer("NONE");
  assert.is(await world.settle(next), 3);
});

test("nothing joins a transaction whose end is written or being written", async () => {
  const { world, questions, join, end, log } = await bench();
  const late = join();
  await world.settle(end());
  questions[0]?.answer("NONE");
  assert.is(await late, "INVALID_TXN_STATE");
  const open = join();
  questions[1]?.answer("NONE");
  await world.settle(open);
  const ending = end();
  assert.is(await join(), "INVALID_TXN_STATE");
  await world.settle(ending);
  assert.equal([log.endOffset, log.producers.oldestOpenOffset], [3, undefined]);
});

test("a client hears whether it helps to try again", async () => {
  const table: [ErrorName, adds: boolean, ErrorName][] = [
    ["NETWORK_EXCEPTION", false, "COORDINATOR_LOAD_IN_PROGRESS"],
    ["NOT_COORDINATOR", true, "COORDINATOR_LOAD_IN_PROGRESS"],
    ["CONCURRENT_TRANSACTIONS", false, "COORDINATOR_LOAD_IN_PROGRESS"],
    ["CONCURRENT_TRANSACTIONS", true, "CONCURRENT_TRANSACTIONS"],
    ["TRANSACTION_ABORTABLE", false, "TRANSACTION_ABORTABLE"],
    ["PRODUCER_FENCED", true, "INVALID_PRODUCER_EPOCH"],
    ["INVALID_PRODUCER_ID_MAPPING", true, "INVALID_PRODUCER_ID_MAPPING"],
  ];
  const { questions, join } = await bench();
  for (const [i, [error, adds, expected]] of table.entries()) {
    const joining = join(adds);
    questions[i]?.answer(error);
    assert.is(await joining, expected, error);
  }
});

test("without verification, only what is added to a transaction is confirmed", async () => {
  const { world, questions, join } = await bench(false);
  assert.is(await world.settle(join()), 0);
  assert.is(questions.length, 0);
});

test.run();
