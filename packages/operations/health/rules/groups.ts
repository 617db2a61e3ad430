// Rules about groups that stand still, and transactions that never end.

import { keyOf } from "@odradek/base";
import { isSchedulerGroup } from "@odradek/protocol/queues/names";
import { COMMANDS, quoted } from "../../commands.ts";
import type { ReportFacts, ToldGroup } from "../../diagnosis/facts/facts.ts";
import type { FindingFields } from "../finding.ts";
import type { Rule } from "../rule.ts";
import { counted, durationText, placeName } from "../../texts.ts";

/** Members were looked at twice. */
export const stuckGroups: Rule = (facts) => {
  const looks = Map.groupBy(facts.groups, ({ groupId }) => groupId);
  return [...looks].flatMap(([groupId, both]): FindingFields[] => {
    const [first, second] = [1, 2].map((look) => both.find((one) => one.look === look));
    if (first === undefined || second === undefined) return [];
    const trouble =
      rebalancing(first, second) ??
      notReady(first, second) ??
      unmoved(first, second) ??
      reconciling(first, second);
    if (trouble === undefined) return [];
    const pause = durationText(second.atMs - first.atMs);
    return [
      {
        severity: "warning",
        subject: `group ${groupId}`,
        message: trouble.message.replace("…", pause),
        // The report has seen no more; it may have begun before.
        sinceMs: first.atMs,
        remedy: trouble.remedy,
        files: facts.manifest.files.flatMap(({ file }) =>
          /^groups\/groups-/.test(file) ? file : [],
        ),
      },
    ];
  });
};

interface Trouble {
  readonly message: string;
  readonly remedy: string;
}

function rebalancing(first: ToldGroup, second: ToldGroup): Trouble | undefined {
  const isOpen = ({ state }: ToldGroup): boolean =>
    state === "PreparingRebalance" || state === "CompletingRebalance";
  if (!isOpen(first) || !isOpen(second)) return undefined;
  return {
    message: "it has been rebalancing for … or longer, and its members consume nothing meanwhile",
    remedy:
      "a member that takes longer than max.poll.interval.ms to process its records blocks the " +
      "rebalance: lower max.poll.records, or find what blocks the member",
  };
}

function notReady(first: ToldGroup, second: ToldGroup): Trouble | undefined {
  if (first.state !== "NotReady" || second.state !== "NotReady") return undefined;
  return {
    message: "it has not been ready for … or longer, so its members have no tasks",
    remedy:
      "see the status in the application's log: a source or internal topic is missing, or has " +
      "the wrong number of partitions",
  };
}

/** Members of consumer and streams groups keep the partitions that do not move. */
function reconciling(first: ToldGroup, second: ToldGroup): Trouble | undefined {
  const isOpen = ({ state }: ToldGroup): boolean =>
    state === "Assigning" || state === "Reconciling";
  if (!isOpen(first) || !isOpen(second)) return undefined;
  return {
    message: "it has been rebalancing for … or longer, and the partitions that move are paused",
    remedy:
      "compare each member's assignment with its target: a member may be slow to revoke " +
      "partitions, a static member may be away, or members may keep joining and leaving",
  };
}

function unmoved(first: ToldGroup, second: ToldGroup): Trouble | undefined {
  // Its lag is the delayed jobs of a queue.
  if (isSchedulerGroup(first.groupId)) return undefined;
  const before = new Map(first.offsets?.map((one) => [keyOf(one), one]));
  const hasMoved = second.offsets?.some((one) => {
    const { offset, nextOffset, shareLag } = before.get(keyOf(one)) ?? {};
    if (one.offset !== offset) return true;
    // The start offset of a share group trails its acknowledgements.
    return isBelow(nextOffset, one.nextOffset) || isBelow(one.shareLag, shareLag);
  });
  // Records that arrived after the first sample may be too new to be committed.
  const behind = (first.offsets ?? [])
    .map((one) => ({ ...one, lag: one.lag ?? 0 }))
    .filter(({ lag }) => lag > 0);
  if (behind.length === 0 || hasMoved !== false || !second.members?.length) return undefined;
  const lag = behind.reduce((sum, one) => sum + one.lag, 0);
  const isQueue = behind[0]?.shareLag !== undefined;
  const progress = isQueue ? "finished a record" : "committed";
  return {
    message:
      `it has members but has not ${progress} for … or longer, despite a lag of ${lag} records ` +
      `in ${counted("partition", behind.map(placeName))}`,
    remedy: isQueue
      ? `run ${quoted(COMMANDS.describeQueue(first.groupId))}: ` +
        "long jobs may be running, or the workers may be stuck"
      : "see the consumer logs: the consumers may be stuck on a record, or commit too rarely",
  };
}

/** False if either value is unknown. */
function isBelow(a: number | null | undefined, b: number | null | undefined): boolean {
  return typeof a === "number" && typeof b === "number" && a < b;
}

/** The longest timeout that brokers allow with the default transaction.max.timeout.ms. */
const TIMEOUT_MS_MAX = 15 * 60_000;

/** Open in a partition, while their coordinator knows nothing of them (KIP-664). */
export const hangingTransactions: Rule = ({ offsets, transactions, manifest }) => {
  // A transaction may be in the missing part of a coordinator's list, and must not be aborted.
  if (manifest.files.some(({ file, error }) => error && file.startsWith("groups/transactions-"))) {
    return [];
  }
  const expected = new Set(
    transactions.flatMap(({ producerId, partitions }) =>
      (partitions ?? []).map((place) => `${producerId} ${placeName(place)}`),
    ),
  );
  return offsets.flatMap((place) =>
    (place.transactions ?? []).flatMap((one): FindingFields[] => {
      const isKnown = expected.has(`${one.producerId} ${placeName(place)}`);
      if (isKnown || manifest.createdMs - one.lastTimestamp < TIMEOUT_MS_MAX) return [];
      return [
        {
          severity: "error",
          subject: `partition ${placeName(place)}`,
          message:
            "hanging transaction: read_committed consumers cannot read past offset " +
            `${place.lastStable}`,
          sinceMs: one.lastTimestamp,
          remedy: quoted(COMMANDS.abortTransaction(place, one.transactionStart)),
          files: manifest.files.flatMap(({ file }) => (/^topics\/offsets-/.test(file) ? file : [])),
        },
      ];
    }),
  );
};

/** Their coordinator has not ended them in time. */
export const overdueTransactions: Rule = ({ transactions, manifest }: ReportFacts) =>
  transactions.flatMap(({ transactionalId, state, startedMs, timeoutMs, coordinator }) => {
    const openMs = startedMs === undefined ? 0 : manifest.createdMs - startedMs;
    const isOpen = state === "Ongoing" || /^Prepare/.test(state ?? "");
    if (!isOpen || openMs < 2 * timeoutMs + 60_000) return [];
    return [
      {
        severity: "error" as const,
        subject: `transaction ${transactionalId}`,
        message:
          `it has been open for ${durationText(openMs)}, and its timeout is ` +
          `${durationText(timeoutMs)}`,
        sinceMs: startedMs ?? null,
        remedy:
          `see the log of node ${coordinator}, its coordinator; ` +
          `${quoted(COMMANDS.terminateTransaction(transactionalId))} aborts it`,
        files: [`groups/transactions-${coordinator}.jsonl`, `nodes/${coordinator}/log/`],
      },
    ];
  });
