// The cases in which Odradek deliberately responds differently from Kafka. Each must differ.

interface DifferentCase {
  /** The path of the scenario, without its suffix. */
  readonly scenario: string;
  readonly case: string;
  readonly because: string;
  /** If present, the replay must report exactly these differences. */
  readonly differences?: readonly string[];
}

const PARTITION = ".responses[0].partitions[0]";
const REMOTE_BATCH = '{"baseOffset":2,"lastOffset":2,"times":"$now+50 $now+50","records":"2:c"}';
const METADATA_VERSIONS = 14;
const MADE_AT_ONCE = "a topic that is made is told once it is there: kafkajs gives up others";

export const DIFFERENT: readonly DifferentCase[] = [
  {
    scenario: "security/denied_groups",
    case: "committed offsets without the right, by older versions [v=3]",
    because: "aiokafka ignores the group's error, and resets the offset of an unlisted partition",
    differences: [
      '.topics: [{"name":"dg-$run","partitions":[{"committedOffset":"-1","errorCode":30}]}], ' +
        "Kafka empty",
    ],
  },
  {
    scenario: "share/sessions",
    case: "the last connection closes with locks in a forgotten partition",
    because:
      "Kafka unloads the group's share partitions with their locks, but only if no other member " +
      "is connected; here such a lock always lasts until it expires",
    differences: [
      `${PARTITION}.records: empty, Kafka [{"lastOffset":1,` +
        '"times":"$now $now $now","records":"0:a 1:b"}]',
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
        '"records":[{"times":"$now $now","records":"0:a"}],' +
        '"acquiredRecords":[{"deliveryCount":2}]}]}], Kafka empty',
    ],
  },
  ...[
    "MaxRecords is rounded up to a batch, and BatchSize cuts the ranges",
    "the window is rounded up to a batch",
  ].map((name) => ({
    scenario: "share/acquiring",
    case: name,
    because: "the locks of records beyond the limit would expire before a worker gets to them",
  })),
  {
    scenario: "share/acquiring",
    case: "one open record stops a partition whose window is full",
    because: "here the window counts only unfinished records, so a long job blocks nothing",
  },
  {
    scenario: "share/acquiring",
    case: "record_limit does not exceed the window",
    because: "Kafka counts the rest of a partly acquired batch against the window",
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
    case: "a member of a deleted group acknowledges after the group was recreated",
    because: "Kafka applies the acknowledgement to the new group, which then skips the record",
    differences: [
      `${PARTITION}.currentLeader.leaderId: 1, Kafka empty`,
      `${PARTITION}.errorCode: 6, Kafka empty`,
      '.nodeEndpoints: [{"nodeId":1,"host":"<host>","port":"<port>","rack":null}], Kafka empty',
      '.groups[0].topics[0].partitions[0].lag: "1", Kafka empty',
    ],
  },
  {
    scenario: "share/offsets",
    case: "a consumer leaves an idle queue and returns",
    because: "Kafka has not stored the start offset, so it skips the records written meanwhile",
    differences: [
      `${PARTITION}.records: [{"baseOffset":1,"lastOffset":1,` +
        '"times":"$now $now","records":"1:missed"}], Kafka empty',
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
    scenario: "groups/consumer_groups",
    case: "it rejoins with its own member id",
    because: "Kafka returns a fatal error to a static member that has missed its join response",
  },
  {
    scenario: "groups/consumer_group_offsets",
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
    scenario: "core/metadata",
    case: `auto-creation: the first answer [v=${version}]`,
    because: MADE_AT_ONCE,
  })),
  {
    scenario: "core/metadata",
    case: "auto-creation of two at once, one illegal",
    because: MADE_AT_ONCE,
  },
  {
    scenario: "core/metadata",
    case: "a name that collides with another",
    because: "Kafka lets clients wait for a topic that it will never make",
  },
  {
    scenario: "core/produce",
    case: "max timestamp of the header is wrong",
    because: "Kafka stores a producer's invalid offset deltas; here the records are renumbered",
    differences: [
      `${PARTITION}.records[77].records: "99:a 100:b", Kafka "100:a 99:b"`,
      `${PARTITION}.records[78].records: "101:a 102:b", Kafka "101:a 106:b"`,
      `${PARTITION}.records[79].records: "103:a", Kafka "106:a"`,
    ],
  },
  {
    scenario: "core/quotas",
    case: "an entity twice, in a request",
    because: "Kafka answers that it ignores the entity, and carries out its first change",
  },
  {
    scenario: "tiered/storage",
    case: "Fetch with a limit inside a batch",
    because: "Kafka appends a part of the next remote batch, which clients discard",
    differences: [
      `${PARTITION}.records: [${REMOTE_BATCH}], Kafka [${REMOTE_BATCH},{"incomplete":31}]`,
    ],
  },
  {
    scenario: "tiered/storage",
    case: "ListOffsets when the largest timestamp is remote",
    because: "Kafka searches only its local segments (KAFKA-17552)",
    differences: [
      '.topics[0].partitions[0].timestamp: "$now+99", Kafka "$now+80"',
      '.topics[0].partitions[0].offset: "7", Kafka "8"',
    ],
  },
];
