// A producer that no coordinator lists counts as unknown only if the lists are complete.

import { Fault, nodeId } from "@odradek/base";
import type { AclImage } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { type ErrorName, errorCode } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { BrokerLinks } from "../../cluster/broker_links.ts";
import { coordinatorPartition } from "../../coordinators/route.ts";
import { clusterImage, testUuid } from "../../testing/images.ts";
import { lookUpProducers } from "./lookup.ts";

const test = suite("transactions/hanging/lookup");

interface Coordinator {
  /** The leader of the second partition of `__transaction_state`. Broker 2 leads the first. */
  readonly leader?: number;
  /** What DescribeTransactions returns for that partition. */
  readonly described?: ErrorName;
  readonly listed?: ErrorName | "no response";
  readonly settings?: Readonly<Record<string, string>>;
  readonly hasAcls?: boolean;
}

async function doubtOf(coordinator: Coordinator): Promise<string | undefined> {
  const { leader = 2, described = "TRANSACTIONAL_ID_NOT_FOUND", listed = "NONE" } = coordinator;
  const ask = async (
    _: number,
    __: unknown,
    { body }: { body: { transactionalIds?: string[] } },
  ) => {
    if (listed === "no response") throw new Fault("network", "Connection refused");
    const transactionStates = (body.transactionalIds ?? []).map((id) => {
      const isSecond = coordinatorPartition(id, 2) === 1;
      return { errorCode: errorCode(isSecond ? described : "TRANSACTIONAL_ID_NOT_FOUND") };
    });
    return { errorCode: errorCode(listed), transactionStates };
  };
  const partitions = [
    { replicas: [2], leader: 2 },
    { replicas: [2], leader },
  ];
  const topics = [{ name: "__transaction_state", id: testUuid(1), partitions }];
  const image = clusterImage({ topics });
  const acls = coordinator.hasAcls === true ? image.acls.with("id", {} as AclImage) : image.acls;
  const { views, doubt } = await lookUpProducers([7], {
    nodeId: nodeId(1),
    config: () => configOf(coordinator.settings ?? {}),
    image: () => ({ ...image, acls }),
    links: { ask } as unknown as BrokerLinks,
    coordinators: { query: () => Promise.reject(new Error("No coordinator is local")) },
  });
  assert.is(views.size, 0);
  return doubt;
}

test("lookUpProducers has no doubt if all coordinators serve", async () => {
  assert.is(await doubtOf({}), undefined);
});

const AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
const INCOMPLETE: readonly [Coordinator, RegExp][] = [
  [{ leader: -1 }, /has no leader/],
  [{ described: "NOT_COORDINATOR" }, /broker 2 returns NOT_COORDINATOR/],
  [{ described: "TRANSACTIONAL_ID_AUTHORIZATION_FAILED" }, /AUTHORIZATION_FAILED/],
  [{ listed: "COORDINATOR_LOAD_IN_PROGRESS" }, /COORDINATOR_LOAD_IN_PROGRESS/],
  [{ listed: "no response" }, /broker 2 does not respond/],
  [{ settings: { "authorizer.class.name": AUTHORIZER } }, /ACLs may hide/],
  [{ hasAcls: true }, /ACLs may hide/],
];

for (const [coordinator, expected] of INCOMPLETE) {
  test(`lookUpProducers doubts the lists with ${JSON.stringify(coordinator)}`, async () => {
    assert.match((await doubtOf(coordinator)) ?? "", expected);
  });
}

test.run();
