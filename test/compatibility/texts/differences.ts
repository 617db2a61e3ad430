// In what our texts mean to differ from those of Kafka's tools. Each says how a recorded text
// becomes ours; the check fails where that changes nothing, or where the result is not ours.

import type { Text } from "./recording.ts";

/** The names of a list, which blanks and ends of lines part. */
export function namesOf(names: string): string[] {
  return names.trim().split(/\s+/);
}

export interface Difference {
  /** What we do. */
  readonly ours: string;
  readonly reason: string;
  /** Recordings, without `kafka-` and `.txt`. */
  readonly files: string;
  rewrite?(text: Text, file: string): Text;
  /** Beginnings of lines that one text has, or has otherwise. */
  readonly without?: readonly string[];
  /** Words of ours that make the texts the same. */
  readonly words?: readonly string[];
}

const NOISE = new RegExp([
  "^\\tat ",
  "^\\t\\.\\.\\. \\d+ more",
  "^Caused by: ",
  "^\\tSuppressed: ",
  "^ \\(org\\.apache\\.",
  "^\\[[^\\]]+\\] (?:WARN|ERROR) ",
  "^Error while executing config command with args ",
  "^$",
].join("|"));
const EXCEPTION = /^(?:Exception in thread "main" )?(?:(?:[a-z]+\.)+\w+(?:Exception|Error): )+/;

function errorsOf(change: (err: readonly string[]) => readonly string[]) {
  return ({ out, err, code }: Text): Text => ({ out, err: change(err), code });
}

function linesOf(change: (line: string) => string) {
  return ({ out, err, code }: Text): Text => ({ out: out.map(change), err: err.map(change), code });
}

/** By file, what its lines become; undefined: nothing. */
const OWN_WORDS: Readonly<Record<string, readonly (readonly [RegExp, string])[]>> = {
  "console-producer-plain": [[
    /^.*$/,
    "A compacted topic does not accept records without a key. Nothing was written",
  ]],
  "console-producer-headers": [[
    /^No header key separator .*$/,
    "$&. Line 1 was written; line 2 and later lines were not",
  ]],
  "console-producer-no-separator": [[/^No key separator .*$/, "$&. Nothing was written"]],
  "console-producer-unknown-topic": [[
    /^.*$/,
    'Cannot write to topic nosuch: Cannot use topic "nosuch": ' +
    "The topic or partition does not exist on this broker",
  ]],
  "console-consumer-unknown-topic": [
    [/^.*Timeout.*$/, ""],
    [
      /^(Processed .*)$/,
      '$1\nCannot use topic "nosuch": The topic or partition does not exist on this broker',
    ],
  ],
  "console-consumer-no-broker": [
    [/^Processed .*$/, ""],
    [/^.*Timeout.*$/, "Cannot connect to localhost:19094: refused"],
  ],
  "consumer-groups-delete-active": [[
    /org\.apache\S+: .*$/,
    "NON_EMPTY_GROUP: The group still has members",
  ]],
  "consumer-groups-delete-unknown": [[
    /org\.apache\S+: .*$/,
    "GROUP_ID_NOT_FOUND: The group does not exist",
  ]],
  "consumer-groups-describe-unknown": [[/^Error: Executing consumer group .*$/, ""]],
  "transactions-describe-unknown": [[
    /DescribeTransactions request for .*$/,
    "The transactional id does not exist",
  ]],
  "leader-election-unknown": [[/org\.apache\S+: /, ""]],
  "reassign-partitions-bad": [[/^(Error: )org\.apache\S+: /, "$1"], [/^(?!Error: ).*$/, ""]],
  "dump-log-missing": [[
    /^For input string: .*$/,
    'Cannot use "LOG_DIR/orders-0/nosuch.log": its name does not begin with an offset',
  ]],
  "storage-format-bad-uuid": [[
    /^Invalid cluster.id in: .*$/,
    'Log directory "LOG_DIR" belongs to cluster AAAAAAAAAAAAAAAAAAAAAA, this node to ' +
    "not-a-uuid: set cluster.id to AAAAAAAAAAAAAAAAAAAAAA, or log.dirs to another directory",
  ]],
};

function ownWords({ out, err, code }: Text, file: string): Text {
  const changes = OWN_WORDS[file] ?? [];
  const change = (lines: readonly string[]) =>
    lines.flatMap((line) => {
      const found = changes.find(([from]) => from.test(line));
      if (found === undefined) return [line];
      const changed = line.replace(found[0], found[1]);
      return changed === "" ? [] : changed.split("\n");
    });
  const results = change(out);
  return { out: results.some((line) => line !== "") ? results : [], err: change(err), code };
}

const UNLISTED = /^console-consumer-N(?: |$)|'console-consumer-N'/;

export const DIFFERENCES: readonly Difference[] = [
  {
    ours: "A failure is one line that says what is wrong, without Java's class names, stack " +
      "traces and log lines.",
    reason: "The cause is easier to find.",
    files: `topics-create-exists topics-create-bad-replication topics-create-zero-partitions
      topics-create-bad-name topics-create-bad-config topics-create-bad-config-value
      topics-describe-unknown topics-alter-fewer topics-delete-unknown configs-alter-bad-config
      configs-alter-unknown-topic configs-alter-broker-readonly configs-alter-user-scram
      configs-delete-scram cluster-unregister-unknown
      console-producer-headers console-producer-no-separator console-producer-plain
      console-producer-unknown-topic console-consumer-all-fields console-consumer-keys
      console-consumer-old-property console-consumer-partition-offset console-consumer-group
      console-consumer-unknown-topic console-consumer-offsets-formatter
      console-consumer-no-broker storage-format-bad-uuid consumer-groups-describe-unknown
      dump-log-missing leader-election-unknown`,
    rewrite: errorsOf((err) => [
      ...new Set(
        err.filter((line) => !NOISE.test(line)).map((line) => line.replace(EXCEPTION, "")),
      ),
    ]),
  },
  {
    ours: "A usage error is one line; `--help` shows the flags.",
    reason: "The full usage text would hide the error.",
    files: "topics-create-no-topic topics-no-action acls-add-bad-operation",
    rewrite: errorsOf((err) => err.slice(0, 1)),
  },
  {
    ours: "The consumer prints no hint about the newer group protocol (KIP-848).",
    reason: "The command uses the classic protocol.",
    files: `console-consumer-all-fields console-consumer-keys console-consumer-old-property
      console-consumer-group console-consumer-unknown-topic console-consumer-max-messages
      console-consumer-offsets-formatter console-consumer-no-broker`,
    rewrite: errorsOf((err) => err.filter((line) => !line.includes("(KIP-848)"))),
  },
  {
    ours: "A consumer that exits because of `--timeout-ms` reports that.",
    reason: "It is not an error, and a Java exception name does not explain it.",
    files: `console-consumer-all-fields console-consumer-keys console-consumer-old-property
      console-consumer-partition-offset console-consumer-group
      console-consumer-offsets-formatter`,
    rewrite: linesOf((line) =>
      line.endsWith(".TimeoutException")
        ? "No records received for N ms (--timeout-ms); exiting"
        : line
    ),
  },
  {
    ours: "Deprecated flags work without a warning.",
    reason: "Runbooks use them, and scripts parse the output.",
    files: `console-producer-keyed-old-flag console-consumer-old-property
      producer-perf-test-old-flag`,
    rewrite: ({ out, err, code }) => ({
      out: out.filter((line) => !/ (?:is|has been) deprecated /.test(line)),
      err,
      code,
    }),
  },
  {
    ours: "Where Kafka prints the message of an exception, the message is our own.",
    reason: "It names what is affected and, if there is one, the remedy.",
    files: Object.keys(OWN_WORDS).join(" "),
    rewrite: ownWords,
  },
  {
    ours: "A command that fails exits with 1; Kafka's tools exit with 0 here.",
    reason: "Scripts check the exit status.",
    files: `console-producer-unknown-topic console-consumer-no-broker
      console-consumer-unknown-topic consumer-groups-describe-unknown
      consumer-groups-reset-active consumer-groups-delete-active consumer-groups-delete-unknown`,
    rewrite: ({ out, err }) => ({ out, err, code: 1 }),
  },
  {
    ours: "If no broker responds, the command warns after a second and fails after 30 s.",
    reason: "Kafka's tool logs every attempt for a minute.",
    files: "topics-list-broker-down",
    rewrite: () => ({
      out: ["Error while executing topic command : Cannot connect to localhost:19092: refused"],
      err: [],
      code: 1,
    }),
  },
  {
    ours: "`Configs:` is sorted by name.",
    reason: "The order does not depend on how the settings were made.",
    files: "topics-describe-all topics-describe-overrides topics-describe-after-reassign",
    rewrite: linesOf((line) =>
      line.replace(/(?<=Configs: )\S+$/, (all) => all.split(",").sort().join(","))
    ),
  },
  {
    ours: "`print.epoch` shows the leader epoch of the record's batch.",
    reason: "Kafka's tool prints `NOT_PRESENT`, although the batch has it.",
    files: "console-consumer-all-fields",
    rewrite: linesOf((line) => line.replace("Epoch:NOT_PRESENT", "Epoch:0")),
  },
  {
    ours: "`storage format` warns about `allow.everyone.if.no.acl.found=true`.",
    reason: "Any client could then act as a broker.",
    files: `storage-format storage-format-no-mode storage-format-again storage-format-bad-uuid
      storage-format-ignore-formatted`,
    without: ["authorizer.class.name="],
  },
  {
    ours: "A share partition has a start offset and a lag from its first fetch.",
    reason: "Kafka's tool prints `-` until the broker has stored the start offset.",
    files: "share-groups-describe",
    rewrite: linesOf((line) => line.replace(/ - +-( *)$/, " 0 0$1")),
  },
  {
    ours: "A new cluster has the metadata version of Kafka 4.3.",
    reason: "That is the default; `features upgrade` raises it.",
    files: "storage-format storage-version-mapping features-describe features-downgrade-dry-run",
    rewrite: linesOf((line) =>
      line.replace(/(?<!MaxVersion: )4\.4-IV2/, "4.3-IV0").replace("version=33", "version=30")
        .replace("share.version=2", "share.version=1").replace("from 33", "from 30")
    ),
  },
  {
    ours: "The formatter for `__consumer_offsets` prints one line for each record.",
    reason: "Kafka's JSON documents follow each other without a line break, which is hard to " +
      "split.",
    files: "console-consumer-offsets-formatter",
    rewrite: ({ out, err, code }) => ({
      out: out.join("").replaceAll("}{", "}\n{").split("\n").filter((line) =>
        line.includes('"group":"reporting"')
      ),
      err,
      code,
    }),
  },
  {
    ours: "A consumer without `--group` leaves no group behind.",
    reason: "It joins no group and commits nothing.",
    files: "consumer-groups-list consumer-groups-list-state consumer-groups-list-type",
    rewrite: withoutUnlisted,
  },
  {
    ours: "Odradek's own settings are shown.",
    reason: "KIP-1023 is on by default.",
    files: "configs-describe-broker-all",
    without: [
      "  allow.everyone.if.no.acl.found=",
      "  follower.fetch.last.tiered.offset.enable=",
      "  odradek.",
    ],
  },
  {
    ours: "An election for all partitions reports if none was needed.",
    reason: "Kafka's tool prints nothing.",
    files: "leader-election-all",
    rewrite: errorsOf(() => [
      "Every partition is led by its preferred replica: no election was needed",
    ]),
  },
  {
    ours: "`storage format` does not print the bootstrap records.",
    reason: "They are debugging output of Kafka's tool.",
    files: "storage-format",
    rewrite: ({ out, err, code }) => ({
      out: out.filter((line) => !line.startsWith("Bootstrap metadata: ")),
      err,
      code,
    }),
  },
  {
    ours: "The output is that of Kafka 3; `--format 4` prints that of Kafka 4.",
    reason: "Scripts that read dumps were written for Kafka 3.",
    files: "dump-log dump-log-print-data dump-log-metadata dump-log-offsets-0",
    words: ["--format", "4"],
  },
  {
    ours: "The client metrics APIs are supported.",
    reason: "Kafka advertises them only with a plugin.",
    files: "broker-api-versions",
    rewrite: linesOf((line) => line.replace(/(\(7[12]\)): UNSUPPORTED/, "$1: 0 [usable: 0]")),
  },
];

/** Describing has a blank line before each group, also on standard error. */
export function withoutUnlisted({ out, err, code }: Text): Text {
  const keep = (lines: readonly string[]) => {
    const blocks: string[][] = [[]];
    for (const line of lines.filter((one) => !UNLISTED.test(one))) {
      if (line === "") blocks.push([]);
      blocks.at(-1)?.push(line);
    }
    const isEmpty = (block: readonly string[]) =>
      block[0] === "" && block.slice(1).every((line) => line.startsWith("GROUP "));
    return blocks.filter((block) => !isEmpty(block)).flat();
  };
  return { out: keep(out), err: keep(err), code };
}
