// Reads what a backup needs from the group or transaction coordinator of one partition. The
// functions reject with Refusal, for example while the coordinator is loading.

import { type PartitionRef, sleep, wallTime } from "@odradek/base";
import { CUT_STEPS } from "@odradek/protocol/messages/odradek/backup";
import type { BackedUpGroup } from "@odradek/protocol/schemas/backup";
import type { CallTypes } from "../../coordinators/coordinators.ts";
import type { GroupTypes } from "../../groups/fold.ts";
import { accepted } from "../../calls/refused.ts";
import { mapInSlices } from "../../calls/long_lists.ts";
import { Slices } from "../../calls/slices.ts";
import type { BarrierCommand } from "../../transactions/commands.ts";
import type { TransactionTypes } from "../../transactions/types.ts";
import { shareStateOf } from "../share/stored_state.ts";
import type { BackupContext } from "./context.ts";
import type { PartitionPoll, PollResult } from "./service.ts";

type Offsets = BackedUpGroup["offsets"];
type GroupQueries = ReturnType<typeof queriesOf<GroupTypes>>;

/** The delivery states Acknowledged and Archived. */
const FINISHED = [2, 4];

/** A coordinator's clock may go back by this much without harm to a cut. */
export const CLOCK_TOLERANCE_MS = 20;

const BARRIER: BarrierCommand = { type: "barrier", transactionalId: "" };

/** In the step `cut`, each commit up to `timeMs` has all its markers or is in `committing`. */
export async function readTransactions(
  context: BackupContext,
  poll: PartitionPoll,
  signal: AbortSignal,
): Promise<Pick<PollResult, "committing" | "coordinator">> {
  const { clock, coordinators } = context;
  const all = { states: [], producerIds: [], startedBeforeMs: undefined };
  const query = queriesOf<TransactionTypes>(context, poll);
  const { transactions } = await query({ type: "listTransactions", ...all });
  const { now, clockHistory } = wallTime(clock);
  const coordinator = {
    leaderEpoch: poll.leaderEpoch,
    timeMs: now + CLOCK_TOLERANCE_MS,
    clockOriginMs: now - clock.monotonic(),
    clockStepMs: clockHistory?.at(-1)?.lastMs ?? 0,
    producerIds: transactions.map(({ producerId }) => Number(producerId)),
  };
  // The timer may fire a millisecond early, and timestamps are rounded down.
  if (poll.step === CUT_STEPS.cut) await sleep(clock, 2 * CLOCK_TOLERANCE_MS + 2, signal);
  accepted(await coordinators.ask(poll, BARRIER));
  return { coordinator, committing: await readCommitting(context, poll) };
}

/** Identifies the transactions whose commit is decided, but whose markers may not be written. */
async function readCommitting(context: BackupContext, ref: PartitionRef): Promise<string[]> {
  const query = queriesOf<TransactionTypes>(context, ref);
  const filter = {
    states: ["PrepareCommit"],
    producerIds: [],
    startedBeforeMs: undefined,
  } as const;
  const { transactions } = await query({ type: "listTransactions", ...filter });
  return await mapInSlices(context.clock, transactions, async ({ transactionalId, producerId }) => {
    const described = await query({ type: "describeTransaction", transactionalId });
    return `producer ${producerId}, begun at ${described.transactionStartTimeMs}`;
  });
}

export async function readGroups(
  context: BackupContext,
  ref: PartitionRef,
  signal: AbortSignal,
): Promise<BackedUpGroup[]> {
  const query = queriesOf<GroupTypes>(context, ref);
  const slices = new Slices(context.clock, signal);
  const { groups } = await query({ type: "listGroups", states: [], types: [] });
  const result: BackedUpGroup[] = [];
  for (const { groupId, groupType = "classic", protocolType } of groups) {
    const type = groupType.toLowerCase();
    const offsets = await (type === "share"
      ? startOffsets(context, query, groupId)
      : committedOffsets(query, groupId));
    result.push({ groupId, type, protocolType, offsets: offsets.filter((one) => one.offset >= 0) });
    if (slices.isOver) await slices.pause();
  }
  return result;
}

async function committedOffsets(query: GroupQueries, groupId: string): Promise<Offsets> {
  const all = { groupId, topics: undefined, requireStable: false };
  const { topics } = await query({ type: "fetchOffsets", ...all });
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map(({ partition, offset, leaderEpoch, metadata }) => {
      return { topic, partition, offset: Number(offset), leaderEpoch, metadata, finished: [] };
    }),
  );
}

async function startOffsets(
  context: BackupContext,
  query: GroupQueries,
  groupId: string,
): Promise<Offsets> {
  const { metadata, clock } = context;
  const { topics } = await query({ type: "initializedSharePartitions", groupId });
  const existing = topics.flatMap(({ topicId, partitions }) => {
    const topic = metadata.newest.topics.get(topicId)?.name;
    return topic ? partitions.map((partition) => ({ topic, topicId, partition })) : [];
  });
  return await mapInSlices(clock, existing, async ({ topic, topicId, partition }) => {
    const { startOffset, stateBatches } = await shareStateOf(context, {
      groupId,
      topicId,
      partition,
    });
    const finished = stateBatches.filter(({ deliveryState }) => FINISHED.includes(deliveryState));
    return { topic, partition, offset: startOffset, leaderEpoch: -1, metadata: "", finished };
  });
}

function queriesOf<T extends CallTypes>({ coordinators }: BackupContext, ref: PartitionRef) {
  return async <Query extends T["query"]>(query: Query) => {
    const reply = accepted(await coordinators.query(ref, query));
    return reply as T["replies"][Query["type"] & keyof T["replies"]];
  };
}
