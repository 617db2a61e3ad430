// Says in words whether the client has kept its promises.

import { eventsOf } from "../../history/files.ts";
import { HistoryCheck } from "../../history/history.ts";
import type { Copies } from "./endings.ts";
import { GroupReads } from "./group_reads.ts";
import type { HastyReport } from "./hasty.ts";
import type { Answer } from "./program.ts";
import { passesTarget } from "../../harness/verdicts.ts";

export interface Findings extends Pick<Answer, "written" | "problems" | "transactions"> {
  /** Records in the log. */
  readonly found: number;
  readonly copies: Copies;
  /** Groups that have not read all. */
  readonly late: readonly string[];
  /** Bytes at the start, in the middle and at the end. */
  readonly memory: readonly number[];
  /** Whether the program has ended by itself when all was closed. */
  readonly hasEnded: boolean;
  /** Files. */
  readonly histories: readonly string[];
}

export interface Verdict {
  readonly isKept: boolean;
  readonly promise: string;
  readonly details: string;
}

/** As the steady producer has them. */
const KEYS = 60;
/** What compiled code and caches may still take after the start. */
const GROWTH_BYTES_MAX = 8_000_000;

const inMb = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;

/** Kept if nothing was found. */
function verdict(promise: string, details: string, found: readonly string[]): Verdict {
  const isKept = found.length === 0;
  return { isKept, promise, details: [details, ...found].join(isKept ? "" : "\n       ") };
}

export async function verdicts(findings: Findings): Promise<Verdict[]> {
  const { written, found, copies, transactions, late, problems, memory, hasEnded } = findings;
  const history = new HistoryCheck();
  const groups = new GroupReads({ keyOf: (number) => number % KEYS });
  for await (const event of eventsOf(findings.histories)) {
    history.add(event);
    groups.add(event);
  }
  const { counts, examples } = history.finish();
  const of = (...kinds: readonly string[]): string[] =>
    examples.filter(({ kind }) => kinds.includes(kind)).map(({ kind, text }) => `${kind}: ${text}`);
  const others = [...counts.keys()].filter((kind) => !KNOWN.includes(kind));
  const missing = [...groups.missing()].filter(([, count]) => count > 0);
  const [start = 0, , end = 0] = memory;
  const wrongCopies = copies.count !== found || copies.twice > 0 || copies.outOfOrder > 0;
  const { committed, aborted, restarts } = transactions;
  return [
    verdict("nothing lost", `${written} records acknowledged, ${found} in the log`, [
      ...of(...LOST),
      ...missing.map(([group, count]) => `${group} was not given ${count} records`),
      ...late,
    ]),
    verdict("no record twice in the log", `${found} records`, of(...TWICE)),
    verdict(
      "none handed out again after its commit",
      `${groups.repeated} were handed out again before it`,
      [...groups.afterCommit, ...of("commit regression")],
    ),
    verdict("order kept for each key", `${KEYS} keys, in the log and in the groups`, [
      ...of("reordered"),
      ...groups.outOfOrder,
    ]),
    verdict(
      "each record copied once by transactions",
      `${copies.count} copies, ${copies.twice} twice, ${copies.outOfOrder} out of order; ` +
        `${committed} transactions, ${aborted} aborted, ${restarts} new producers`,
      wrongCopies ? [`${found} were to be copied`] : [],
    ),
    verdict("no unhandled rejection, and no other failure", "all clients went on to the end", [
      ...problems.map(([text, count]) => `${count} times ${text}`),
      ...others.flatMap((kind) => of(kind)),
      ...(hasEnded ? [] : ["the program did not end when all was closed"]),
    ]),
    verdict(
      "memory flat",
      `${memory.map(inMb).join(", ")} at the start, in the middle and at the end`,
      passesTarget("memory growth", end - start <= GROWTH_BYTES_MAX)
        ? []
        : [`it may grow by ${inMb(GROWTH_BYTES_MAX)}`],
    ),
  ];
}

const LOST = ["lost", "unseen", "skipped"];
const TWICE = ["duplicate", "inconsistent offset"];
const KNOWN: readonly string[] = [...LOST, ...TWICE, "commit regression", "reordered"];

export function hastyVerdict(report: HastyReport): Verdict {
  const { sent, written, refused, refusal = "nothing", heapBytesMost, heapBytesMax } = report;
  const isInWords = refusal.startsWith("The producer queue is full");
  return verdict(
    "a caller that never waits is refused in words",
    `${sent} records sent, ${written} written, ${refused} refused with "${refusal}"; ` +
      `${inMb(heapBytesMost)} of ${inMb(heapBytesMax)} taken`,
    isInWords && written + refused === sent ? [] : ["not all were written or refused in words"],
  );
}
