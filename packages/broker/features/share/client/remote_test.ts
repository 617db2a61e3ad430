// A backlog of operations is sent in requests that the coordinator's broker accepts.

import { nodeId, systemClock, ZERO_UUID } from "@odradek/base";
import type { DeleteShareGroupStateRequest } from "@odradek/protocol/messages/delete_share_group_state";
import { elementsMax, readRequest } from "@odradek/protocol/request_limits";
import type { AnyApi } from "@odradek/protocol/schema/mod";
import { Reader } from "@odradek/protocol/wire/reader";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { BrokerLinks } from "../../../cluster/broker_links.ts";
import { isRefused } from "../../../calls/refused.ts";
import { RemoteShareCoordinators } from "./remote.ts";

const test = suite("share/client/remote");

interface SentRequest {
  readonly version: number;
  readonly body: { readonly topics: { topicId: string; partitions: { partition: number }[] }[] };
}

test("RemoteShareCoordinators splits more operations than one request may have", async () => {
  const ask = async (_: number, api: AnyApi, { version, body }: SentRequest): Promise<object> => {
    readRequest(api, new Reader(api.request.encode(body as never, version)), version);
    const results = body.topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partition }) => ({
        partition,
        errorCode: 0,
        keptVersion: -1n,
      })),
    }));
    return { results };
  };
  const links = { ask } as unknown as BrokerLinks;
  const remote = new RemoteShareCoordinators({ links, clock: systemClock, timeoutMs: () => 1000 });
  const length = elementsMax("DeleteShareGroupState", "partitions") + 1;
  const outcomes = Array.from({ length }, (_, partition) => {
    const call = { groupId: "g", topicId: ZERO_UUID, partition, expectedVersion: 0 };
    return remote.send(nodeId(1), { type: "delete", key: `${partition}`, call });
  });
  assert.is((await Promise.all(outcomes)).find(isRefused), undefined);
});

test("a deletion sends its version, and returns the one that was kept", async () => {
  const ask = async (
    _to: number,
    _api: unknown,
    { body }: { body: DeleteShareGroupStateRequest },
  ) => ({
    results: body.topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partition, expectedVersion }) => {
        return { partition, errorCode: 0, keptVersion: expectedVersion + 1n };
      }),
    })),
  });
  const links = { ask } as unknown as BrokerLinks;
  const remote = new RemoteShareCoordinators({ links, clock: systemClock, timeoutMs: () => 1000 });
  const call = { groupId: "g", topicId: ZERO_UUID, partition: 0, expectedVersion: 7 };
  assert.equal(await remote.send(nodeId(1), { type: "delete", key: "0", call }), {
    keptVersion: 8,
  });
});

test.run();
