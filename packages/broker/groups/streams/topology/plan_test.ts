// Topologies against the topics `a` with 2 partitions and `b` with 4, and invalid ones.

import { Refusal } from "@odradek/protocol/refusal";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { imageWith } from "../../../testing/groups/consumer_bench.ts";
import { streamsTopic, topologyOf } from "../../../testing/groups/streams_bench.ts";
import { planTopology } from "./plan.ts";
import { isSameTopology, type Subtopology, type Topology } from "./topology.ts";
import { checkedTopicNames, checkTopologyStructure } from "./validation.ts";

const test = suite("streams topology");

const TOPICS = { a: 2, b: 4 };

/** `a r3 > x / l`: reads topic a and repartition topic r with 3 partitions; writes x; logs to l. */
function parse(text: string): Partial<Subtopology> {
  const [, inputs = "", sinks = "", logs = ""] =
    /^([^>/=]*)(?:>([^/=]*))?(?:\/([^=]*))?/.exec(text) ?? [];
  const words = (list: string): string[] => list.split(" ").filter((word) => word !== "");
  const topic = (word: string) => streamsTopic(word.charAt(0), Number(word.slice(1)));
  const sourceTopics = words(inputs).filter((word) => word < "r");
  const repartitioned = words(inputs).filter((word) => word >= "r");
  const all = {
    sourceTopics: [...sourceTopics.keys()],
    sourceTopicRegex: [],
    repartitionSourceTopics: [...repartitioned.keys()],
  };
  return {
    sourceTopics,
    repartitionSourceTopics: repartitioned.map(topic),
    repartitionSinkTopics: words(sinks),
    stateChangelogTopics: words(logs).map(topic),
    // A final = co-partitions all inputs.
    copartitionGroups: text.endsWith("=") ? [all] : [],
  };
}

const topology = (text: string): Topology =>
  topologyOf(Object.fromEntries(text.split(";").map(parse).entries()));

/** The missing topics with their counts, a status, or an error. */
function outcomeOf(sent: Topology, topics: Readonly<Record<string, number>> = TOPICS): string {
  try {
    checkedTopicNames(sent);
    checkTopologyStructure(sent);
    const { problem, missingTopics } = planTopology(sent, imageWith(topics));
    const missing = missingTopics.map(({ name, partitions }) => name + partitions).sort();
    return (
      missing.join(" ") || (problem ? `${problem.statusCode} ${problem.statusDetail}` : "ready")
    );
  } catch (error) {
    if (!(error instanceof Refusal) || error.error !== "STREAMS_INVALID_TOPOLOGY") throw error;
    return `invalid ${error.message}`;
  }
}

const CASES: readonly (readonly [title: string, topology: string, outcome: RegExp])[] = [
  ["a changelog has a partition per task", "a b / l", /^l4$/],
  ["a source can be its own changelog", "a / a", /^ready$/],
  ["counts pass through a chain in any order", "s / l; r > s; a b > r", /^l4 r4 s4$/],
  ["a fixed count stays", "b > r; r3 / l", /^l3 r3$/],
  ["co-partitioning takes the source's count", "b > r; a r / l =", /^l2 r2$/],
  ["co-partitioning takes the largest count", "a > r; b > s; r s =", /^r4 s4$/],
  ["co-partitioning takes the fixed count", "b > r; a > s; r s3 =", /^r3 s3$/],
  ["a fixed count elsewhere does not count", "a > r; b > s; r s =; t3", /^r4 s4 t3$/],
  ["a cycle with a source is resolved", "a r > r", /^r2$/],
  ["missing sources are named", "a c d e f", /^1 .*c, d, e and 1 more/],
  ["co-partitioned sources must agree", "a b =", /^2 .*a \(2\), b \(4\)/],
  ["a fixed count must agree with its source", "a r3 =", /^2 .*r \(3\)/],
  ["fixed counts must agree", "r3 s4 =", /^2 /],
  ["an internal topic is never resized", "a / b", /^2 .*b has 4 partitions.* needs 2/],
  ["tasks are limited", "r50001", /^2 .*limit is 50000/],
  ["a cycle without a source", "r > s; s > r", /^invalid .*cycle/],
  ["a repartition topic without a writer", "r", /^invalid .*No subtopology writes/],
  ["a subtopology without input", "> r", /^invalid .*no input/],
  ["a changelog with a count", "a / l2", /^invalid .*changelog l/],
  ["a negative count", "r-1", /^invalid .*-1 partitions/],
  ["an illegal name", "a > x!", /^invalid .*illegal/],
  ["a topic of brokers", "__consumer_offsets", /^invalid .*reserved/],
  ["too many subtopologies", `${"a;".repeat(1000)}a`, /^invalid .*limit is 1000/],
  ["too many topics", "a ".repeat(20_001), /^invalid .*limit is 20000/],
];

for (const [title, text, outcome] of CASES) {
  test(title, () => assert.match(outcomeOf(topology(text)), outcome));
}

test("repeated ids and copartition indexes out of range are invalid", () => {
  const [one] = topology("a =").subtopologies as [Subtopology];
  assert.match(outcomeOf({ epoch: 0, subtopologies: [one, one] }), /two subtopologies/);
  const repartitioned = { ...one, sourceTopics: [], repartitionSourceTopics: [streamsTopic("r")] };
  assert.match(outcomeOf({ epoch: 0, subtopologies: [repartitioned] }), /index outside/);
});

test("subtopologies are compared by id, and their lists in order", () => {
  const sent = topology("a b; b > r");
  assert.ok(isSameTopology(sent, { ...sent, subtopologies: sent.subtopologies.toReversed() }));
  assert.not(isSameTopology(sent, topology("b a; b > r")));
  assert.not(isSameTopology(sent, topology("a b =; b > r")));
});

test("any topology is rejected or gets a status, and is ready once its topics exist", async () => {
  const words = (...all: string[]) => fc.subarray(all).map((some) => some.join(" "));
  const subtopologies = fc
    .tuple(words("a", "b", "r", "s", "t3"), words("r", "s", "t"), words("l"), fc.boolean())
    .map(([inputs, sinks, logs, isJoin]) => `${inputs} > ${sinks} / ${logs} ${isJoin ? "=" : ""}`);
  const property = fc.property(fc.array(subtopologies, { minLength: 1, maxLength: 4 }), (texts) => {
    const sent = topology(texts.join(";"));
    const outcome = outcomeOf(sent);
    if (!/^[l-t]\d/.test(outcome)) return;
    const created = outcome.split(" ").map((word) => [word.charAt(0), Number(word.slice(1))]);
    assert.is(outcomeOf(sent, { ...TOPICS, ...Object.fromEntries(created) }), "ready");
  });
  await fc.assert(property, { seed: 1071, numRuns: 500 });
});

test.run();
