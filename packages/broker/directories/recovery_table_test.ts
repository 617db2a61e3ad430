// Each row of the recovery table, and the evidence that must not match it.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { testUuid } from "../testing/images.ts";
import {
  type Evidence,
  type FoundLog,
  judgeReplica,
  NO_HISTORY,
  RECOVERY_TABLE,
} from "./recovery_table.ts";

const test = suite("judgeReplica");

const LOG: FoundLog = { topicId: "own", endOffset: 5, wasSynced: true };
const NO_ID: FoundLog = { topicId: "missing", endOffset: 5, wasSynced: false };
const AWAY = { missingDirectory: testUuid(902) };
const SYNCED = { committedOffset: 9, durableOffset: 9 };

/** The evidence, the row, its verdicts with and without other replicas, and the offset to keep. */
const CASES: readonly (readonly [Partial<Evidence>, string, string, number | undefined])[] = [
  [{ log: { ...LOG, topicId: "other" }, ...SYNCED }, "another topic", "stray stray", undefined],
  [{ log: "absent", ...AWAY }, "log directory missing", "withheld withheld", 0],
  [{ log: "absent", ...AWAY, hasSource: true }, "log directory missing", "withheld lost", 0],
  [{ log: "absent", wasOffline: true }, "offline and absent", "withheld withheld", 0],
  [{ log: "absent", ...SYNCED }, "directory removed", "withheld withheld", 0],
  [{ ...AWAY, mayLeadUnverified: true }, "last used elsewhere", "withheld withheld", 5],
  [{ mark: "waiting", ...SYNCED }, "still waiting", "withheld withheld", 5],
  [{ log: "hidden", mark: "waiting" }, "still waiting", "withheld withheld", Infinity],
  [{ log: NO_ID, mark: "waiting" }, "still waiting", "withheld withheld", undefined],
  [{ log: NO_ID }, "topic id missing", "withheld lost", undefined],
  [SYNCED, "synced records missing", "withheld lost", 5],
  [{ log: { ...LOG, syncedOffset: 6 } }, "damaged since the checkpoint", "withheld lost", 5],
  [{ ...AWAY, hasOfflineDirectory: true }, "used in an offline directory", "withheld lost", 5],
  [{ ...AWAY, isUnfinishedMove: true }, "unfinished move", "withheld lost", 5],
  [{ isOutdatedCopy: true, log: "unread" }, "outdated copy", "withheld lost", Infinity],
  [{ isOutdatedCopy: true, committedOffset: 9 }, "outdated copy", "withheld lost", 5],
  [{ mark: "incomplete" }, "still incomplete", "withheld lost", 5],
  [{ log: { ...LOG, topicId: "torn" } }, "topic id torn", "lost lost", undefined],
  [{ committedOffset: 9, durableOffset: 5 }, "unsynced records missing", "lost lost", 5],
  [{ committedOffset: 5, durableOffset: 5 }, "complete", "complete complete", 5],
  [{ log: "unread", ...SYNCED }, "complete", "complete complete", Infinity],
  [{ log: "absent" }, "complete", "complete complete", 0],
  [{ log: "absent", ...SYNCED, wasDeleted: true }, "complete", "complete complete", 0],
  [
    { log: "hidden", ...AWAY, hasOfflineDirectory: true },
    "complete",
    "complete complete",
    Infinity,
  ],
  [{ log: { ...NO_ID, wasSynced: true } }, "complete", "complete complete", 5],
  [{ log: { ...NO_ID, endOffset: 0 } }, "complete", "complete complete", 0],
  [{ log: { ...LOG, syncedOffset: 5 } }, "complete", "complete complete", 5],
  [AWAY, "complete", "complete complete", 5],
  [{ wasOffline: true, mayLeadUnverified: true }, "complete", "complete complete", 5],
  [{ isUnfinishedMove: true, hasOfflineDirectory: true }, "complete", "complete complete", 5],
];

for (const [given, row, verdicts, keepOffset] of CASES) {
  test(`${JSON.stringify(given)} is ${row}`, () => {
    const evidence = { ...NO_HISTORY, log: LOG, ...given };
    const replicated = judgeReplica(evidence);
    const only = judgeReplica({ ...evidence, isOnlyReplica: true });
    assert.equal(
      [replicated.row, `${replicated.verdict} ${only.verdict}`, replicated.keepOffset],
      [row, verdicts, keepOffset],
    );
    assert.not.match(replicated.cause, /undefined|Infinity/);
  });
}

test("every row has a case", () => {
  const rows = RECOVERY_TABLE.map(({ name }) => name);
  assert.equal([...new Set(CASES.map(([, row]) => row))], rows);
});

test.run();
