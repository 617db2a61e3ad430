// Section "groups": each broker tells of the groups and transactions that it coordinates. Members
// are looked at twice, since one look does not show who stands still.

import { type Clock, sleep } from "@odradek/base";
import { type Admin, BrokerRefused } from "@odradek/client";
import type { Link } from "@odradek/client/cluster/link";
import { throwIfRefused } from "@odradek/client/refused";
import { ListGroups } from "@odradek/protocol/messages/list_groups";
import { ListTransactions } from "@odradek/protocol/messages/list_transactions";
import { describeAnyGroup, kindOf, readPositions } from "../../groups/kinds.ts";
import type { GroupPosition } from "../../groups/lag.ts";
import type { ReportStep } from "./step.ts";
import { chunks, jsonLines } from "./lines.ts";
import { reachableRanges, withLag } from "./lag.ts";
import { type LiveCluster, nodeName, nodeSource, onLink } from "./live_cluster.ts";

/** Consumers commit every 5 s if they are not told otherwise. */
export const BETWEEN_MS = 10_000;
const LIMIT_MS = 30_000;
const GROUPS_PER_REQUEST = 50;
/** A second look at so many shows enough. */
const LOOKED_AT_TWICE = 1000;

export function groupSteps(live: LiveCluster, clock: Clock): ReportStep[] {
  const { admin, nodes } = live;
  const brokers = nodes.filter(({ role }) => role === "broker");
  return brokers.flatMap((node): ReportStep[] => {
    const { id } = node;
    const common = {
      section: "groups",
      folder: "groups/",
      source: nodeSource(node),
      limitMs: LIMIT_MS,
    };
    return [
      {
        ...common,
        name: `groups of ${nodeName(node)}`,
        async collect(save, signal) {
          const listed = await onLink(live, node, listGroups);
          const looks = twice({ live, clock, signal }, listed);
          await save(`groups/groups-${id}.jsonl`, jsonLines(looks));
        },
      },
      {
        ...common,
        name: `transactions of ${nodeName(node)}`,
        async collect(save) {
          const ids = await onLink(live, node, listTransactions);
          await save(`groups/transactions-${id}.jsonl`, jsonLines(transactions(admin, ids)));
        },
      },
    ];
  });
}

async function listGroups(link: Link): Promise<ListedGroup[]> {
  const answer = await link.ask(ListGroups, (version) => ({
    ...(version < 4 ? {} : { statesFilter: [] }),
    ...(version < 5 ? {} : { typesFilter: [] }),
  }));
  throwIfRefused(answer.errorCode);
  return answer.groups.map(({ groupId, groupState, groupType }) => ({
    groupId,
    state: groupState,
    type: groupType,
  }));
}

interface ListedGroup {
  readonly groupId: string;
  readonly state: string;
  readonly type: string;
}

async function listTransactions(link: Link): Promise<string[]> {
  // Brokers before 3.0 have none.
  if (link.versionOf(ListTransactions) === undefined) return [];
  const answer = await link.ask(ListTransactions, { stateFilters: [], producerIdFilters: [] });
  throwIfRefused(answer.errorCode);
  return answer.transactionStates.map(({ transactionalId }) => transactionalId);
}

interface Looking {
  readonly live: LiveCluster;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

async function* twice({ live, clock, signal }: Looking, listed: readonly ListedGroup[]) {
  const began = clock.monotonic();
  const sharePositions: Look["sharePositions"] = new Map();
  yield* look(live, { look: 1, groups: listed, sharePositions });
  const busy = listed.filter(({ state }) => state !== "Empty" && state !== "Dead");
  if (busy.length === 0) return;
  await sleep(clock, Math.max(0, BETWEEN_MS - (clock.monotonic() - began)), signal);
  yield* look(live, { look: 2, groups: busy.slice(0, LOOKED_AT_TWICE), sharePositions });
}

interface Look {
  readonly look: 1 | 2;
  readonly groups: readonly ListedGroup[];
  /** The latest sample of each share group, by group id. */
  readonly sharePositions: Map<string, readonly GroupPosition[]>;
}

async function* look(live: LiveCluster, { look, groups, sharePositions }: Look) {
  const { admin } = live;
  for (const some of chunks(groups, GROUPS_PER_REQUEST)) {
    const described = await Promise.all(some.map((group) => describeAnyGroup(admin, group)));
    // A share group's position is the end offset minus its lag, from two requests. The first sample
    // reads the end last and the second reads it first, so new records never count as progress.
    const known = some.flatMap(({ groupId }) => sharePositions.get(groupId) ?? []);
    const shareRanges = look === 2 ? await reachableRanges(live, known) : undefined;
    const offsets = await Promise.all(
      some.map((group) => readPositions(admin, group).catch(() => null)),
    );
    const atMs = live.cluster.clock.now();
    const positions = await withLag(
      live,
      offsets.map((all) => all ?? []),
      shareRanges,
    );
    for (const [i, listed] of some.entries()) {
      if (kindOf(listed) === "share") sharePositions.set(listed.groupId, offsets[i] ?? []);
      const told = described[i];
      const group = told instanceof BrokerRefused ? { error: told.error } : told;
      yield { look, atMs, ...listed, ...group, offsets: offsets[i] && positions[i] };
    }
  }
}

async function* transactions(admin: Admin, ids: readonly string[]) {
  for (const some of chunks(ids, GROUPS_PER_REQUEST)) {
    yield* (await admin.describeTransactions(some)).values();
  }
}
