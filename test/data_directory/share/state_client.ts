// Our brokers' requests to a share coordinator, sent to the running broker, which may be Kafka.

import { deepStrictEqual } from "node:assert";
import { nodeId, systemClock } from "@odradek/base";
import type { BrokerLinks } from "@odradek/broker/cluster/broker_links";
import { RemoteShareCoordinators } from "@odradek/broker/features/share/client/remote";
import type {
  ShareCallType,
  ShareOperation,
} from "@odradek/broker/features/share/coordinator/types";
import { shareKeyOf } from "@odradek/broker/features/share/key";
import type { Cluster } from "@odradek/client";
import { PARTITIONS, TOPIC } from "./scripted_group.ts";

function accepted(at: number): object {
  return { firstOffset: at, lastOffset: at, deliveryState: 2, deliveryCount: 1 };
}

export async function checkStateClient(cluster: Cluster): Promise<void> {
  const link = await cluster.link("any");
  const links: BrokerLinks = {
    ask: (_, api, { body, version }) => link.ask(api, body, { versionMax: version }),
    close: () => undefined,
  };
  const remote = new RemoteShareCoordinators({ links, clock: systemClock, timeoutMs: () => 5000 });
  const { topicId } = await cluster.topic(TOPIC);
  const send = (type: ShareCallType, fields: object = {}): Promise<object[]> => {
    const outcomes = PARTITIONS.map((partition) => {
      const call = {
        groupId: "direct",
        topicId,
        partition,
        stateEpoch: 2,
        leaderEpoch: 3,
        expectedVersion: -1,
        ...fields,
      };
      return remote.send(nodeId(1), { type, key: shareKeyOf(call), call } as ShareOperation);
    });
    return Promise.all(outcomes);
  };
  const expect = async (outcomes: Promise<object[]>, each: object): Promise<void> =>
    deepStrictEqual(
      await outcomes,
      PARTITIONS.map(() => each),
    );
  const write = (at: number, startOffset: number): Promise<object[]> =>
    send("write", {
      startOffset,
      deliveryCompleteCount: startOffset,
      stateBatches: [accepted(at)],
      loadedVersion: Number.MAX_SAFE_INTEGER,
    });
  const applied = { keptVersion: -1 };
  // Kafka must accept the tagged fields with the versions.
  await expect(send("initialize", { startOffset: -1, expectedVersion: 0 }), applied);
  await expect(send("read"), { stateEpoch: 2, startOffset: -1, stateBatches: [] });
  const [loaded] = await send("read", { loadedVersion: 0 });
  deepStrictEqual(Object.hasOwn(loaded ?? {}, "stateBatches"), true);
  await Promise.all([expect(write(9, 2), {}), expect(write(5, 1), {})]);
  await expect(send("read"), {
    stateEpoch: 2,
    startOffset: 2,
    stateBatches: [accepted(5), accepted(9)],
  });
  const summary = { stateEpoch: 2, leaderEpoch: 3, startOffset: 2, deliveryCompleteCount: 2 };
  await expect(send("summary"), summary);
  const [fenced] = await send("initialize", { stateEpoch: 1, startOffset: 0 });
  deepStrictEqual({ ...fenced, detail: "" }, { refused: "FENCED_STATE_EPOCH", detail: "" });
  await expect(send("delete"), applied);
  const none = { stateEpoch: 0, leaderEpoch: 0, startOffset: -1, deliveryCompleteCount: -1 };
  await expect(send("summary"), none);
}
