// How a request finds the coordinator of its group, and what it hears.

import { Fault, type PartitionRef } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { CallOutcome } from "../calls/refused.ts";
import { GROUPS } from "../groups/coordinator_kind.ts";
import type { TransactionMarker } from "../replica/writing/transaction_marker.ts";
import { clusterImage, partitionImage, testUuid } from "../testing/images.ts";
import { Coordinators } from "./coordinators.ts";
import type { CoordinatorService } from "./service.ts";

const test = suite("coordinators/coordinators");

const ID = testUuid(1);
const partitions = Array.from({ length: 50 }, (_, partition) => partitionImage({ partition }));
const IMAGE = clusterImage({ topics: [{ name: "__consumer_offsets", id: ID, partitions }] });

function groupsOf(outcome: CallOutcome<object>, image = IMAGE) {
  const asked: (PartitionRef | string)[] = [];
  const answer = (where: PartitionRef): Promise<CallOutcome<object>> => {
    asked.push(where);
    return Promise.resolve(outcome);
  };
  const service: CoordinatorService = {
    ask: answer,
    query: answer,
    endTransaction: answer,
    queryAll(topic) {
      asked.push(topic);
      return Promise.resolve([outcome, outcome]);
    },
  };
  return { asked, groups: new Coordinators(GROUPS, { service, image: () => image }) };
}

const refusalOf = (asked: Promise<unknown>) =>
  asked.then(
    () => "none",
    ({ error }) => error,
  );

test("Coordinators.ask and query go to the partition of the key", async () => {
  const { asked, groups } = groupsOf({ errorCode: 0 });
  const reply = await groups.ask("my-group", { type: "deleteGroup", groupId: "my-group" });
  assert.is(reply.errorCode, 0);
  await groups.query("test", { type: "describeGroup", groupId: "test" });
  assert.equal(asked, [
    { topicId: ID, partition: 12 },
    { topicId: ID, partition: 48 },
  ]);
});

test("Coordinators.queryAll has the replies of all coordinators of the kind", async () => {
  const { asked, groups } = groupsOf({ groups: [] });
  const replies = await groups.queryAll({ type: "listGroups", states: [], types: [] });
  assert.equal([replies, asked], [[{ groups: [] }, { groups: [] }], ["__consumer_offsets"]]);
});

test("Coordinators refuse what is refused, and keys before their topic was made", async () => {
  const command = { type: "deleteGroup", groupId: "g" } as const;
  const refused = groupsOf({ refused: "GROUP_ID_NOT_FOUND" }).groups;
  assert.is(await refusalOf(refused.ask("g", command)), "GROUP_ID_NOT_FOUND");
  const { asked, groups } = groupsOf({}, clusterImage({}));
  assert.equal([await refusalOf(groups.ask("g", command)), asked], ["NOT_COORDINATOR", []]);
});

test("a call to a reactor that has stopped gets a retriable error", async () => {
  const stopped = () => Promise.reject(new Fault("process", "The other reactor has stopped"));
  const service = { ask: stopped, query: stopped, queryAll: stopped, endTransaction: stopped };
  const groups = new Coordinators(GROUPS, { service, image: () => IMAGE });
  const calls = [
    groups.ask("g", { type: "deleteGroup", groupId: "g" }),
    groups.query("g", { type: "describeGroup", groupId: "g" }),
    groups.queryAll({ type: "listGroups", states: [], types: [] }),
    groups.endTransaction({ topicId: ID, partition: 0 }, {} as TransactionMarker),
  ];
  assert.equal(await Promise.all(calls.map(refusalOf)), new Array(4).fill("NOT_COORDINATOR"));
});

test.run();
