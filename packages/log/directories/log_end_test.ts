// Where a log ends, read from its files.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { segmentFileName } from "../segments/parts.ts";
import { textBatch } from "../testing/batches.ts";
import { SimulatedLog } from "../testing/simulated_log.ts";
import { LEADER_EPOCH_FILE } from "./checkpoints.ts";
import { readLogEnd } from "./log_end.ts";

const test = suite("readLogEnd");

test("finds the last whole batch despite an empty segment or damaged files", async () => {
  const disk = new SimulatedLog();
  const end = async (): Promise<number[]> => {
    const { endOffset, lastEpoch } = await disk.settle(readLogEnd(disk.files, disk.directory));
    return [endOffset, lastEpoch];
  };
  const log = await disk.open();
  assert.equal(await end(), [0, -1]);
  for (let i = 0; i < 10; i++) {
    await disk.append(log, [textBatch(["a"], { baseOffset: i, leaderEpoch: i })]);
  }
  await disk.settle(log.close());
  assert.equal(await end(), [10, 9]);
  await disk.put(segmentFileName(10, "log"), new Uint8Array(0));
  assert.equal(await end(), [10, 9]);
  await disk.remove(segmentFileName(10, "log"));
  const bytes = (await disk.contents()).get(segmentFileName(0, "log")) as Uint8Array;
  await disk.put(segmentFileName(0, "log"), bytes.slice().fill(0, bytes.length / 2 - 3));
  await disk.put(LEADER_EPOCH_FILE, new TextEncoder().encode("damaged"));
  assert.equal(await end(), [4, 3]);
});

test.run();
