// Topics are deleted: each for itself, and none twice.

import { type Uuid, ZERO_UUID } from "@odradek/base";
import { imageOf, topicRecords, uuidOf } from "@odradek/metadata/testing/image_of";
import { errorName } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances } from "../testing/circumstances.ts";
import { decideDeleteTopics } from "../testing/decisions.ts";
import type { TopicRights } from "./delete_topics.ts";

const test = suite("decideDeleteTopics");

const image = imageOf([
  ...topicRecords("a", 1, [{ replicas: [1] }]),
  ...topicRecords("b", 2, [{ replicas: [1] }]),
]);
const [A, B, UNKNOWN] = [uuidOf(1), uuidOf(2), uuidOf(9)];

const named = (name: string) => ({ name, topicId: ZERO_UUID });
const byId = (topicId: Uuid) => ({ name: null, topicId });

const ALL: TopicRights = { mayDescribe: true, mayDelete: true };

function decided(topics: { name: string | null; topicId: Uuid }[], rights = ALL) {
  const request = { topics, topicNames: [], timeoutMs: 1000 };
  const command = { request, rightsOn: () => rights };
  const { records, reply } = decideDeleteTopics(image, command, circumstances());
  return {
    deleted: records.map((record) => record.type === "RemoveTopicRecord" && record.topicId),
    answers: reply.map((one) => [one.name, one.topicId, errorName(one.errorCode ?? 0)]),
  };
}

test("decideDeleteTopics deletes by name and by id, and goes on behind those unknown", () => {
  assert.equal(decided([named("a"), named("x"), byId(UNKNOWN), byId(B)]), {
    deleted: [A, B],
    answers: [
      ["a", A, "NONE"],
      ["x", ZERO_UUID, "UNKNOWN_TOPIC_OR_PARTITION"],
      [null, UNKNOWN, "UNKNOWN_TOPIC_ID"],
      ["b", B, "NONE"],
    ],
  });
});

test("decideDeleteTopics refuses once what is there twice", () => {
  const cases: [Parameters<typeof decided>[0], unknown[]][] = [
    [[named("a"), named("a")], ["a", ZERO_UUID, "INVALID_REQUEST"]],
    [[byId(A), byId(A)], [null, A, "INVALID_REQUEST"]],
    [[byId(A), named("a")], ["a", A, "INVALID_REQUEST"]],
    [[named("a"), byId(A)], ["a", A, "INVALID_REQUEST"]],
  ];
  for (const [topics, answer] of cases) {
    assert.equal(decided(topics), { deleted: [], answers: [answer] });
  }
});

test("decideDeleteTopics wants either a name or an id", () => {
  const answers = decided([{ name: "a", topicId: A }, byId(ZERO_UUID)]).answers;
  assert.equal(answers.map(([, , error]) => error), ["INVALID_REQUEST", "INVALID_REQUEST"]);
});

test("decideDeleteTopics tells those who may not delete no more than they may know", () => {
  const denied = "TOPIC_AUTHORIZATION_FAILED";
  const topics = [named("a"), named("x"), byId(A), byId(UNKNOWN)];
  assert.equal(decided(topics, { mayDescribe: false, mayDelete: false }), {
    deleted: [],
    answers: [
      ["a", ZERO_UUID, denied],
      ["x", ZERO_UUID, denied],
      [null, A, denied],
      [null, UNKNOWN, "UNKNOWN_TOPIC_ID"],
    ],
  });
  assert.equal(decided(topics, { mayDescribe: true, mayDelete: false }), {
    deleted: [],
    answers: [
      ["a", ZERO_UUID, denied],
      ["x", ZERO_UUID, "UNKNOWN_TOPIC_OR_PARTITION"],
      ["a", A, denied],
      [null, UNKNOWN, "UNKNOWN_TOPIC_ID"],
    ],
  });
});

test.run();
