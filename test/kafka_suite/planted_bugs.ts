// Bugs that Kafka's tests must catch. They show that the tests judge Odradek's code, and that the
// harness does not hide a failure.

import type { Patch } from "../simulation/planted/planted_bug.ts";

export interface SuiteBug extends Patch {
  readonly name: string;
  /** A test that passes without the bug. */
  readonly test: string;
  /** A part of its failure message, so that an unrelated failure does not count. */
  readonly symptom: string;
}

export const SUITE_BUGS: readonly SuiteBug[] = [
  {
    name: "stale_generation_accepted",
    file: "packages/broker/groups/classic/membership.ts",
    text: "named.generationId !== group.generation",
    instead: "false",
    test: "HeartbeatRequestTest#*",
    symptom: "expected: <22>",
  },
  {
    name: "aborted_records_visible",
    file: "packages/broker/requests/fetch_answer.ts",
    text: "listsAborted ? abortedIn(read) : null",
    instead: "listsAborted ? [] : null",
    test: "TransactionsTest#testBasicTransactions",
    symptom: "Consumed 4 records instead of expected 2",
  },
  {
    name: "any_acl_allows",
    file: "packages/metadata/access/authorizer.ts",
    text: "rule === undefined ? DEFAULT_DENY",
    instead: "rule === undefined ? DEFAULT_ALLOW",
    test: "AuthorizerIntegrationTest#testProduceWithTopicRead",
    symptom: "TopicAuthorizationException",
  },
];
