// What a consumer says when nothing comes.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { awaited } from "./awaited.ts";
import type { ConsumeFlags } from "./consume_flags.ts";

const test = suite("awaited");

const FLAGS: ConsumeFlags = { isolationLevel: "read_uncommitted", formatter: "line", topic: "t" };

test("awaited names what does not come, and what shows more or ends it", () => {
  const cases: [Partial<ConsumeFlags>, boolean, RegExp | undefined][] = [
    [{}, false, /^Waiting for new records from t; use --from-beginning to read existing records$/],
    [{ fromBeginning: true }, false, /^Waiting for new records from t$/],
    [{ group: "g" }, false, /^Waiting for new records from t$/],
    [{}, true, /^Waiting for more records; exit with Ctrl-C, or use --timeout-ms$/],
    [{ timeoutMs: 5000 }, true, undefined],
  ];
  for (const [flags, hasRead, line] of cases) {
    const said = awaited({ waitsForGroup: undefined }, { ...FLAGS, ...flags }, hasRead);
    if (line === undefined) assert.is(said, undefined);
    else assert.match(said ?? "", line);
  }
  const { topic: _, ...others } = FLAGS;
  const pattern = awaited({ waitsForGroup: undefined }, { ...others, include: "a.*" }, false);
  assert.match(pattern ?? "", /new records from topics that match "a\.\*"/);
});

test("awaited says that a group has given nothing to its member, whatever the flags", () => {
  const said = awaited({ waitsForGroup: "g" }, { ...FLAGS, timeoutMs: 5000 }, false);
  assert.match(said ?? "", /^Waiting for group g to assign partitions to this member; /);
  assert.match(said ?? "", "odradek groups describe g --members");
});

test.run();
