// New topics that their requester may not create.

import { brokerRecord, imageOf } from "@odradek/metadata/testing/image_of";
import { errorName } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances } from "../testing/circumstances.ts";
import { decideCreateTopics } from "../testing/decisions.ts";

const test = suite("decideCreateTopics");

const image = imageOf([brokerRecord({ id: 1 })]);

/** The answer to a client who may create the topic `mine` alone. */
function decided(names: readonly string[]) {
  const refusal = new Refusal("TOPIC_AUTHORIZATION_FAILED");
  const refused = new Map(names.filter((name) => name !== "mine").map((name) => [name, refusal]));
  const topic = { numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  const topics = names.map((name) => ({ name, ...topic }));
  const request = { topics, timeoutMs: 0, validateOnly: false };
  const { records, reply } = decideCreateTopics(image, { request, refused }, circumstances());
  return {
    made: records.flatMap((one) => (one.type === "TopicRecord" ? [one.name] : [])),
    errors: reply.map(({ name, errorCode }) => `${name} ${errorName(errorCode)}`),
  };
}

test("decideCreateTopics makes what is allowed, and refuses the rest alike", () => {
  const { made, errors } = decided(["mine", "other", "no name"]);
  assert.equal(made, ["mine"]);
  assert.equal(errors, [
    "mine NONE",
    "other TOPIC_AUTHORIZATION_FAILED",
    "no name TOPIC_AUTHORIZATION_FAILED",
  ]);
});

test("decideCreateTopics tells everybody what is wrong with the request itself", () => {
  const { made, errors } = decided(["other", "other", "__cluster_metadata"]);
  assert.equal(made, []);
  assert.equal(errors, ["other INVALID_REQUEST", "__cluster_metadata INVALID_REQUEST"]);
});

test.run();
