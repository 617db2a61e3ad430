// Tests which remote batches a reactor keeps for its share groups.

import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { PARTITION, TestStore } from "@odradek/tiered/testing/test_store";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Replica } from "../../../replica/replica.ts";
import { RecordWindows } from "./record_windows.ts";

const tests = suite("RecordWindows");
const test = TestStore.tests(tests);

test("a group frees the windows that it has finished, but not those of others", async (store) => {
  const { client: storage } = await store.broker().fill(4, 5);
  const config = () => ({ value: () => 500 }) as unknown as ResolvedConfig;
  const log = { localStartOffset: 20, tier: { id: PARTITION.tieringId } };
  const partition = { ...PARTITION, log } as unknown as Replica;
  const windows = new RecordWindows({ storage, clock: store.clock, config });
  const [slow, fast] = [{ startOffset: 0 }, { startOffset: 5 }];
  await windows.load(partition, 0, slow);
  for (const offset of [5, 10]) await windows.load(partition, offset, fast);
  fast.startOffset = 14;
  await windows.load(partition, 15, fast);
  const kept = [0, 5, 10, 15].filter((offset) => windows.find(partition, offset));
  assert.equal(kept, [0, 10, 15]);
});

tests.run();
