// Commits offsets, each for a new group, so that no later commit hides the loss of an earlier one.

import { type NewTopic, unwrap } from "@odradek/client";
import { runAtMost } from "@odradek/base/async/at_most";
import type { Workload } from "./workload.ts";

const INTERVAL_MS = 50;
const READS_MAX = 16;

/** The offsets are for the first partition of `topic`, which another workload must create. */
export function commits({ name: topic }: NewTopic): Workload {
  const groupOf = (offset: number): string => `commit-${offset}`;
  return {
    name: "commits",
    topics: [],
    start(load) {
      const acknowledged: number[] = [];
      const commitAll = async (): Promise<void> => {
        await using cluster = load.connect();
        let attempts = 0;
        await load.repeat("offset commit", INTERVAL_MS, async () => {
          const offset = ++attempts;
          const offsets = [{ topic, partition: 0, offset }];
          (await cluster.admin.alterGroupOffsets(groupOf(offset), offsets)).forEach(unwrap);
          acknowledged.push(offset);
        });
      };
      return {
        finished: commitAll(),
        progress: () => acknowledged.length,
        checkpoint() {
          const expected = [...acknowledged];
          return async ({ admin }) => {
            const check = (offset: number) => async (): Promise<void> => {
              const [found] = await admin.listGroupOffsets(groupOf(offset));
              if (found?.offset === offset) return;
              throw new Error(`The acknowledged offset of group ${groupOf(offset)} is lost`);
            };
            await runAtMost(READS_MAX, expected.map(check));
            return expected.length;
          };
        },
      };
    },
  };
}
