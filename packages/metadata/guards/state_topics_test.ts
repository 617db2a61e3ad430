// Tests which changes break the topics that hold state.

import { test } from "uvu";
import * as assert from "uvu/assert";
import { stateTopicProblem, type TopicChange } from "./state_topics.ts";

const [OFFSETS, SHARE] = ["__consumer_offsets", "__share_group_state"];

function config(key: string, before: string, after: string): TopicChange {
  return { kind: "config", key, before, after };
}

test("changes that lose state or block its writes are problems", () => {
  const cases: [string, TopicChange, string][] = [
    [OFFSETS, { kind: "delete" }, "holds the offsets of all groups: deleting it"],
    ["_schemas", { kind: "deleteRecords" }, "deleting its records"],
    ["__transaction_state", { kind: "partitions", before: 3, after: 4 }, "instead of 3"],
    ["_schemas", { kind: "partitions", after: 2 }, "one partition, not 2"],
    [OFFSETS, config("cleanup.policy", "compact", "compact, delete"), "be compact,delete"],
    [OFFSETS, config("cleanup.policy", "compact", ""), "would be empty"],
    [SHARE, config("cleanup.policy", "delete", "compact"), "must be delete"],
    [SHARE, config("retention.ms", "-1", "604800000"), "must be -1"],
    [SHARE, config("retention.bytes", "-1", "0"), "must be -1"],
    [OFFSETS, config("max.message.bytes", "1048588", "10"), "at least 1000000"],
    ["_schemas", config("confluent.value.schema.validation", "false", "TRUE"), "must be false"],
  ];
  for (const [name, change, text] of cases) {
    assert.match(stateTopicProblem(name, change) ?? "", text);
    assert.is(stateTopicProblem("__other", change), undefined);
  }
});

test("tuning, repairs and unchanged values are not", () => {
  const changes: TopicChange[] = [
    { kind: "partitions", after: 7 },
    { kind: "partitions", before: 7, after: 7 },
    { kind: "replicas", before: 3, after: 2 },
    config("cleanup.policy", "delete", " compact"),
    config("cleanup.policy", "compact,delete", "compact, delete"),
    config("retention.ms", "-1", "1"),
    config("max.message.bytes", "1000", "2000"),
    config("unclean.leader.election.enable", "false", "true"),
  ];
  for (const change of changes) assert.is(stateTopicProblem(OFFSETS, change), undefined);
});

test.run();
