// Which copy of a replica in two log directories is kept.

import { nodeId } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { logDirectory } from "../testing/directories.ts";
import { clusterImage, testTopic, testUuid } from "../testing/images.ts";
import { duplicatesOf } from "./duplicates.ts";
import type { FoundDirectory } from "./found_directory.ts";

const test = suite("duplicatesOf");

/** `log` has the leader epoch of each offset, or a dot for a deleted record. */
function directoryWith(log: string, i: number): FoundDirectory {
  const epochs = [...log.matchAll(/(\d)\1*/g)].map((run) => ({
    epoch: Number(run[1]),
    startOffset: run.index,
  }));
  const lastEpoch = epochs.at(-1)?.epoch ?? -1;
  const copy = { topicId: undefined, endOffset: log.length, lastEpoch, epochs };
  const duplicates = new Map([["t-0", copy]]);
  return { ...logDirectory("ab".charAt(i)), id: testUuid(900 + i), duplicates };
}

// The logs a and b, and which is kept: if b was used last, if neither was, and of an only replica.
for (const [a, b, ...expected] of [
  ["", "", "b", "a", "b"],
  ["00", "", "a", "a", "a"],
  ["00", "00", "b", "a", "ab"],
  ["0011", "0", "a", "a", "a"],
  ["00", "0011", "b", "b", "b"],
  ["...1", "00", "a", "a", "ab"],
  ["0000", "..", "a", "a", "ab"],
  ["0000", "2", "b", "b", "ab"],
  ["0022", "000", "b", "a", "ab"],
  ["0002", "01", "b", "a", "ab"],
] as const) {
  test(`compares "${a}" with "${b}"`, () => {
    const kept = (replicas: number[], assigned: number): string | undefined => {
      const topics = [testTopic({ replicas, directories: [testUuid(assigned)] })];
      const [duplicate] = duplicatesOf(
        [a, b].map(directoryWith),
        clusterImage({ topics, level: 25 }),
        nodeId(1),
      );
      return duplicate?.current.map(({ path }) => path).join("");
    };
    assert.equal([kept([1, 2], 901), kept([1, 2], 999), kept([1], 901)], expected);
  });
}

test.run();
