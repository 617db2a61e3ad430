// The cases of share groups in which Odradek deliberately responds differently from Kafka.

import type { DifferentCase } from "./different_case.ts";

const PARTITION = ".responses[0].partitions[0]";

export const SHARE_DIFFERENCES: readonly DifferentCase[] = [
  {
    scenario: "share/sessions",
    case: "the last connection closes with locks in a forgotten partition",
    because:
      "Kafka unloads the group's share partitions with their locks, but only if no other member " +
      "is connected; here such a lock always lasts until it expires",
    differences: [
      `${PARTITION}.records: empty, Kafka [{"lastOffset":1,"records":"0:a 1:b"}]`,
      `${PARTITION}.acquiredRecords: empty, Kafka [{"deliveryCount":1},` +
        '{"firstOffset":"1","lastOffset":"1","deliveryCount":2}]',
    ],
  },
  {
    scenario: "share/acquiring",
    case: "a released record wakes a waiting fetch",
    because: "Kafka lets the fetch wait for all of MaxWaitMs",
    differences: [
      '.connection: empty, Kafka "no response"',
      ".acquisitionLockTimeoutMs: 30000, Kafka empty",
      '.responses: [{"topicId":"$id","partitions":[{"currentLeader":{},' +
        '"records":[{"records":"0:a"}],"acquiredRecords":[{"deliveryCount":2}]}]}], Kafka empty',
    ],
  },
  {
    scenario: "share/log",
    case: "the log start is inside a batch",
    because: "Kafka delivers the deleted records of that batch",
    differences: [`${PARTITION}.acquiredRecords[0].firstOffset: "6", Kafka "4"`],
  },
  {
    scenario: "share/dead_letters",
    case: "the state of a record whose dead letter cannot be written",
    because: "Kafka archives the record and loses the dead letter; here it stays Archiving",
    differences: [".results[0].partitions[0].stateBatches[0].deliveryState: 3, Kafka 4"],
  },
  {
    scenario: "share/offsets",
    case: "a consumer leaves an idle queue and returns",
    because: "Kafka has not stored the start offset, so it skips the records written meanwhile",
    differences: [
      `${PARTITION}.records: [{"baseOffset":1,"lastOffset":1,"records":"1:missed"}], Kafka empty`,
      `${PARTITION}.acquiredRecords: [{"firstOffset":"1","lastOffset":"1","deliveryCount":1}], ` +
        "Kafka empty",
    ],
  },
  {
    scenario: "security/denied_share_groups",
    case: "altering the offsets of a denied topic",
    because: "Kafka returns the topic's id with the error, which reveals that the topic exists",
  },
  {
    scenario: "security/denied_share_groups",
    case: "an unknown topic id with an authorizer",
    because: "Kafka fails the whole request with an unknown error",
  },
];
