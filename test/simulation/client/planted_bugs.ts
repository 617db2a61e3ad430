// Bugs of the client that the model test must detect. It does not detect a commit that queues
// behind a join; `groups/protocols/cooperative_test.ts` covers that.

import type { PlantedBug } from "../planted/planted_bug.ts";

const DISPATCHER = "packages/client/dispatch/dispatcher.ts";
const MEMBERSHIP = "packages/client/groups/membership.ts";
const CONSUMER_PROTOCOL = "packages/client/groups/protocols/consumer/consumer_group_protocol.ts";

export const CLIENT_BUGS: readonly PlantedBug[] = [
  {
    name: "client_verifies_no_node",
    file: "packages/client/cluster/identity/cluster_identity.ts",
    text: "clusterId: this.#clusterId, nodeId };",
    instead: "clusterId: this.#clusterId };",
    caughtBy: ["wrong_node"],
  },
  {
    name: "client_adopts_another_cluster",
    file: "packages/client/cluster/identity/cluster_identity.ts",
    text: 'nodeId === undefined && clusterCheck === "follow"',
    instead: "nodeId === undefined",
    caughtBy: ["wrong_node"],
  },
  {
    name: "eof_drops_requests",
    file: "packages/network/connection.ts",
    text: "this.#hasInputEnded = true;",
    instead: "this.destroy();",
    caughtBy: ["orderly_close"],
  },
  {
    name: "aborted_handler_counts_as_done",
    file: DISPATCHER,
    text: "task.isInterrupted || ",
    instead: "",
    caughtBy: ["loss"],
  },
  {
    name: "array_read_after_send_all",
    file: "packages/client/producer/sending/bulk_send.ts",
    text: "this.#isCollection = isCollection(records);",
    instead: "this.#isCollection = false;",
    caughtBy: ["loss"],
  },
  {
    name: "buffer_read_after_send",
    file: "packages/client/producer/sending/send_call.ts",
    text: "this.record?.own();",
    instead: "",
    caughtBy: ["arguments"],
  },
  {
    name: "first_transaction_skips_batch",
    file: "packages/client/transactions/consumer_guard.ts",
    text: "if (guard === undefined || guard.isSettled) continue;",
    instead: "continue;",
    caughtBy: ["loss"],
  },
  {
    name: "stale_response_drops_member",
    file: MEMBERSHIP,
    text: "if (this.#isCurrent(sentAs)) this.#apply(error);",
    instead: "this.#apply(error);",
    caughtBy: ["membership"],
  },
  {
    name: "second_consumer_close_returns",
    file: "packages/client/groups/group_consumer.ts",
    text: "return (this.#closed ??= ",
    instead: "return this.#closed ? Promise.resolve() : (this.#closed = ",
    caughtBy: ["duplicates", "termination"],
  },
  {
    name: "second_producer_close_returns",
    file: "packages/client/producer/producer.ts",
    text: "this.#closing ??= this.#close(timeoutMs);",
    instead: "if (this.#closing) return Promise.resolve(); this.#closing = this.#close(timeoutMs);",
    caughtBy: ["termination"],
  },
  {
    name: "retry_ignores_pause",
    file: "packages/client/groups/running/partition_tasks.ts",
    text: "!this.#options.isPaused(work)",
    instead: "(work.ready.length > 0 || !this.#options.isPaused(work))",
    caughtBy: ["control"],
  },
  {
    name: "seek_takes_effect_late",
    file: "packages/client/groups/rebalancing.ts",
    text: 'handling.handlers?.halt([which], typeof offset === "number" ? "seek" : "drain");',
    instead: "",
    caughtBy: ["control"],
  },
  {
    name: "retry_overlaps_timed_out_handler",
    file: DISPATCHER,
    text: 'if (onTimeout === "abandon") {',
    instead: "{",
    caughtBy: ["one_handler"],
  },
  {
    name: "isolated_member_continues",
    file: MEMBERSHIP,
    text: "expired: () => {",
    instead: "expired: () => { return;",
    caughtBy: ["membership"],
  },
  {
    name: "unknown_result_counts_as_abort",
    file: "packages/client/processor/committer.ts",
    text: "this.#uncertain = commit;",
    instead: "",
    caughtBy: ["duplicates"],
  },
  {
    name: "backlog_survives_lost_partitions",
    file: "packages/client/processor/processor.ts",
    text: "this.#committer.release(partitions);",
    instead: "",
    caughtBy: ["duplicates"],
  },
  {
    name: "position_committed_before_output",
    file: "packages/client/processor/backlog.ts",
    text: "unfinished.has(key) || ",
    instead: "",
    caughtBy: ["loss"],
  },
  {
    name: "partitions_released_before_revocation",
    file: CONSUMER_PROTOCOL,
    text: "topicPartitions: this.#assignment.owned,",
    instead: "topicPartitions: [],",
    caughtBy: ["duplicates", "one_handler"],
  },
  {
    name: "group_session_timeout_ignored",
    file: CONSUMER_PROTOCOL,
    text: "this.#sessionTimeoutMs = await fetchSessionTimeoutMs(coordinator);",
    instead: "",
    caughtBy: ["membership"],
  },
];
