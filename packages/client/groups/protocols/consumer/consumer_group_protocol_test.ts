// Responses that Odradek's coordinator does not give, from a scripted one.

import { errorCode, type ErrorName } from "@odradek/protocol/errors";
import { ConsumerGroupHeartbeat } from "@odradek/protocol/messages/consumer_group_heartbeat";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ConsumerBench, letters } from "../../../testing/consumer_bench.ts";

const test = suite("groups/protocols/consumer/consumer_group_protocol");

/** Responds with these errors, and then with none. Returns the member epochs of the requests. */
async function epochsAfter(errors: ErrorName[]): Promise<[ConsumerBench, number[]]> {
  const epochs: number[] = [];
  const b: ConsumerBench = new ConsumerBench(1, {
    more: (serve) => [
      serve(ConsumerGroupHeartbeat, (_, { memberEpoch }) => {
        epochs.push(memberEpoch);
        const code = errorCode(errors.shift() ?? "NONE");
        return { errorCode: code, memberEpoch: 2, heartbeatIntervalMs: 4000 };
      }),
    ],
  });
  const consumer = b.cluster.consumer("g", { groupProtocol: "consumer", instanceId: "a" });
  b.watch(consumer.run(letters, () => undefined));
  await b.pass(6000);
  return [b, epochs];
}

test("a fenced static member releases its own instance id instead of waiting", async () => {
  const [b, epochs] = await epochsAfter(["NONE", "FENCED_MEMBER_EPOCH", "UNRELEASED_INSTANCE_ID"]);
  assert.equal([epochs, b.failures, b.warnings], [[0, 2, 0, -2, 0], [], []]);
});

test("GROUP_ID_NOT_FOUND causes a rejoin, but ends a member that is joining", async () => {
  const [b, epochs] = await epochsAfter(["NONE", "GROUP_ID_NOT_FOUND", "GROUP_ID_NOT_FOUND"]);
  assert.equal(epochs, [0, 2, 0]);
  assert.match(b.failures[0]?.message ?? "", /^Cannot join group "g" with the consumer protocol/);
});

test.run();
