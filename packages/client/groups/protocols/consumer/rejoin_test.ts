// Rejoining at a coordinator that lacks the fix of KAFKA-19233, like Kafka 4.0.0.

import { errorCode } from "@odradek/protocol/errors";
import { ConsumerGroupHeartbeat } from "@odradek/protocol/messages/consumer_group_heartbeat";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ConsumerBench, letters } from "../../../testing/consumer_bench.ts";

const test = suite("groups/protocols/consumer/rejoin");

test("a member that is fenced at epoch 0 retries until its old session has expired", async () => {
  let isFencing = false;
  let rejectedJoins = 0;
  const b: ConsumerBench = new ConsumerBench(1, {
    more: (serve) => [
      serve(ConsumerGroupHeartbeat, ({ cluster }, { memberId, memberEpoch }) => {
        if (isFencing && memberEpoch === 0) rejectedJoins++;
        const member = { memberId, memberEpoch: 3, heartbeatIntervalMs: 500 };
        if (isFencing) return { ...member, errorCode: errorCode("FENCED_MEMBER_EPOCH") };
        const topicPartitions = [...cluster.topics.values()].map(({ topicId }) => ({
          topicId,
          partitions: [0],
        }));
        return { ...member, errorCode: 0, assignment: { topicPartitions } };
      }),
    ],
  });
  const events: string[] = [];
  const consumer = b.cluster.consumer("g", {
    groupProtocol: "consumer",
    autoCommitMs: false,
    onRebalance: ({ type }) => void events.push(type),
  });
  b.watch(consumer.run(letters, () => undefined));
  await b.pass(5000);
  isFencing = true;
  await b.pass(45_000);
  assert.equal([b.failures, consumer.health], [[], "joining"]);
  assert.ok(rejectedJoins > 10 && rejectedJoins <= 45, `${rejectedJoins} joins`);
  isFencing = false;
  await b.pass(2000);
  assert.equal([b.failures, events], [[], ["assigned", "lost", "assigned"]]);
});

test.run();
