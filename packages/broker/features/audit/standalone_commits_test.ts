// Repeated offset resets are told from the commits of consumers, whatever the client id is.

import type { Endpoint, RequestContext } from "@odradek/network";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { isConsumerProgress, notingResets } from "./standalone_commits.ts";

for (const [software, api, request, expected] of [
  ["kafkajs", "DescribeGroups", { groups: ["g"] }, [1, 2, 3, 5]],
  ["librdkafka", "ConsumerGroupDescribe", { groupIds: ["g"] }, [1, 2, 3, 5]],
  ["apache-kafka-java", "FindCoordinator", {}, [1, 2, 3, 5, 6]],
  ["apache-kafka-java", "OffsetFetch", {}, [1, 2, 3]],
  ["sarama", "FindCoordinator", {}, [1, 2, 3]],
  ["sarama", "DescribeGroups", { groups: ["other"] }, [1, 2, 3]],
] as const) {
  test(`${software} sends ${api} before its fifth commit: ${expected} are audited`, () => {
    const connection = { software: { name: software } };
    const context = { connection, clientId: "tool", receivedAtMs: 0 } as RequestContext;
    const endpoint = notingResets({ api: { name: api }, handle() {} } as unknown as Endpoint);
    const audited = [1, 2, 3, 4, 5, 6].filter((offset) => {
      if (offset === 5) void endpoint.handle(request, context);
      const partitions = [{ partitionIndex: 0, committedOffset: BigInt(offset), errorCode: 0 }];
      const message = { groupId: "g", topics: [{ name: "t", partitions }] } as never;
      return !isConsumerProgress(message, message, context);
    });
    assert.equal(audited, expected);
  });
}

test("a long pause ends a run of commits, except that of a Java consumer", () => {
  const audited = (name: string) => {
    const connection = { software: { name } };
    return [1, 2, 3, 4, 5].filter((i) => {
      const context = { connection, clientId: "job", receivedAtMs: i * 300_000 } as RequestContext;
      const partitions = [{ partitionIndex: 0, committedOffset: BigInt(i), errorCode: 0 }];
      const message = { groupId: "g", topics: [{ name: "t", partitions }] } as never;
      return !isConsumerProgress(message, message, context);
    });
  };
  assert.equal(audited("apache-kafka-java"), [1, 2, 3]);
  assert.equal(audited("sarama"), [1, 2, 3, 4, 5]);
});

test.run();
