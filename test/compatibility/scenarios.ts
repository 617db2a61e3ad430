// The scenarios that are compared, and the cases in which a node means to answer otherwise than
// Kafka. A case that is not here must pass; one that is here must not.

import type { DifferentCase } from "./different_case.ts";
import { SHARE_DIFFERENCES } from "./share_differences.ts";

const METADATA_VERSIONS = 14;
const MADE_AT_ONCE = "a topic that is made is told once it is there: kafkajs gives up others";

/** It is better so. */
export const DIFFERENT: readonly DifferentCase[] = [
  ...SHARE_DIFFERENCES,
  ...[
    ["security/logins", "SCRAM: wrong password, unknown user [m=SCRAM-SHA-256]"],
    ["security/logins", "SCRAM: wrong password, unknown user [m=SCRAM-SHA-512]"],
    ["security/scram", "the same user by the other mechanism"],
    ["security/scram", "deleted: a new login, the open connection, deleted again"],
    ["security/tokens", "log in: with the token, with a wrong HMAC, as a user of that name"],
    ["security/tokens", "expire: others, the owner, what has expired"],
  ].map(([scenario = "", title = ""]) => ({
    scenario,
    case: title,
    because: "Kafka tells everybody which names are users: others fail a step earlier",
  })),
  {
    scenario: "security/denied_cluster",
    case: "all SCRAM users, without the right",
    because: "Kafka never answers",
  },
  {
    scenario: "security/acl_patterns",
    case: "a filter with the code 0",
    because: "Kafka closes the connection, and does not say why",
  },
  {
    scenario: "security/scram_users",
    case: "no password",
    because: "Kafka answers with an unknown error",
  },
  {
    scenario: "consumer_groups",
    case: "it rejoins with its own member id",
    because: "Kafka returns a fatal error to a static member that has missed its join response",
  },
  {
    scenario: "consumer_group_offsets",
    case: "a fetch with an epoch but no member id",
    because: "Kafka answers with an unknown error",
  },
  {
    scenario: "streams/tasks",
    case: "a member that has missed a response",
    because: "Kafka does not repeat the assignment, so the member's tasks do not run",
  },
  {
    scenario: "streams/tasks",
    case: "endpoints while tasks move",
    because: "Kafka lists a task in transit under no endpoint, so clients route keys wrongly",
  },
  {
    scenario: "streams/tasks",
    case: "the endpoint of a member that has left",
    because: "Kafka keeps the endpoint epoch when a member leaves, so others can keep its endpoint",
  },
  ...Array.from({ length: METADATA_VERSIONS }, (_, version) => ({
    scenario: "metadata",
    case: `auto-creation: the first answer [v=${version}]`,
    because: MADE_AT_ONCE,
  })),
  {
    scenario: "metadata",
    case: "auto-creation of two at once, one illegal",
    because: MADE_AT_ONCE,
  },
  {
    scenario: "metadata",
    case: "a name that collides with another",
    because: "Kafka lets clients wait for a topic that it will never make",
  },
  {
    scenario: "quotas",
    case: "an entity twice, in a request",
    because: "Kafka answers that it ignores the entity, and carries out its first change",
  },
];

/** They run with `--secure`. */
export const SECURED: readonly string[] = [
  "security/logins",
  "security/reauthentication",
  "security/scram",
  "security/tls",
  "security/tokens",
  "security/quotas",
  "security/acl-requests",
  "security/acls",
  "security/acls-groups",
  "security/login_steps",
  "security/principals",
  "security/scram_users",
  "security/token_owners",
  "security/user_quotas",
  "security/acl_patterns",
  "security/authorized_operations",
  "security/denied_topics",
  "security/denied_groups",
  "security/denied_share_groups",
  "security/denied_transactions",
  "security/denied_cluster",
];

/** They run at each level of `transaction.version`. */
export const TRANSACTIONS: readonly string[] = [
  "init_producer_id",
  "add_partitions_to_txn",
  "end_txn",
  "transactional_offsets",
  "transactional_produce",
  "write_txn_markers",
  "read_committed",
  "list_transactions",
  "transaction_timeouts",
];

/** Those of all areas that a node has. */
export const SCENARIOS: readonly string[] = [
  "apiversions",
  "cluster",
  "frames",
  "metadata",
  "produce",
  "idempotence",
  "fetch",
  "fetch-sessions",
  "deleted_topics",
  "offsets",
  "groups",
  "groups-static",
  "consumer_groups",
  "consumer_group_offsets",
  "consumer_group_migration",
  "streams/validation",
  "streams/topics",
  "streams/tasks",
  "streams/static_members",
  "streams/offsets",
  "committed",
  "coordinators",
  "configs",
  "quotas",
  "scram",
  "topics",
  "logdirs",
  "elections",
  "reassignments",
  "quorum",
  ...TRANSACTIONS,
];
