// Rules about the trouble of clients that nodes count or log, and that is no fault of a node: they
// are throttled, send what is too large, meet a limit, or may not do what they try.

import { onOneLine } from "@odradek/base/texts/one_line";
import { COMMANDS, type CommandResource, quoted } from "../../commands.ts";
import type { ReportFacts } from "../../diagnosis/facts/facts.ts";
import { DENIED, type LoggedLine } from "../../diagnosis/facts/logged.ts";
import type { FindingFields } from "../finding.ts";
import type { Rule } from "../rule.ts";
import { counted, durationText } from "../../texts.ts";

/** Who waits less for each answer hardly notices. */
const THROTTLED_MS = 1000;
/** Clients choose names, and how many there are. */
const FINDINGS_MAX = 5;

const THROTTLED: readonly (readonly [name: string, what: string, key: string])[] = [
  ["kafka_server_produce_throttle_time", "writes", "producer_byte_rate"],
  ["kafka_server_fetch_throttle_time", "reads", "consumer_byte_rate"],
  ["kafka_server_request_throttle_time", "uses request threads", "request_percentage"],
];

export const throttledClients: Rule = ({ samples }) =>
  THROTTLED.flatMap(([metric, what, key]) => {
    const slow = samples.filter(({ name, value }) => name === metric && value >= THROTTLED_MS);
    const byClient = Map.groupBy(slow, ({ labels }) => clientName(labels));
    return [...byClient].slice(0, FINDINGS_MAX).map(([subject, some]): FindingFields => {
      const [worst] = some.toSorted((a, b) => b.value - a.value);
      const wait = durationText(worst?.value ?? 0);
      return {
        severity: "warning",
        subject,
        message: `it ${what} more than its quota allows, and is throttled by ${wait} per response`,
        sinceMs: null,
        remedy:
          `reduce its load, or raise its ${key}; ` +
          `${quoted(COMMANDS.describeQuotas())} lists the quotas`,
        files: ["config/quotas.json", `metrics/${worst?.node}/second.txt`],
      };
    });
  });

function clientName(labels: Readonly<Record<string, string>>): string {
  const { user = "", client_id: client = "" } = labels;
  const names = [...(user === "" ? [] : [`user ${user}`])];
  const all = [...names, ...(client === "" ? [] : [`client ${client}`])];
  // Clients choose their names.
  return onOneLine(all.join(", ") || "clients");
}

/** A leader that moves refuses some as well. */
const REFUSED_MIN = 3;

export const refusedWrites: Rule = ({ samples }) => {
  const ofTopics = samples.filter(
    ({ labels, grown }) => labels["topic"] !== undefined && grown > 0,
  );
  return [...Map.groupBy(ofTopics, ({ labels }) => labels["topic"])]
    .flatMap(([topic, some]): FindingFields[] => {
      const sum = (pattern: RegExp): number =>
        some.filter(({ name }) => pattern.test(name)).reduce((all, { grown }) => all + grown, 0);
      const refused = sum(/rejected_produce/);
      if (refused < REFUSED_MIN) return [];
      const isTooLarge = sum(/bytesrejected/) > 0;
      return [
        {
          severity: "warning",
          subject: `topic ${topic}`,
          message:
            `${refused} writes were rejected within ten seconds` +
            (isTooLarge ? ": their batches are larger than its max.message.bytes" : ""),
          sinceMs: null,
          remedy: isTooLarge
            ? "reduce the producers' batch size (batch.size, max.request.size), or raise the " +
              "topic's max.message.bytes"
            : "see the producer logs for the cause",
          files: [...new Set(some.map(({ node }) => `metrics/${node}/second.txt`))],
        },
      ];
    })
    .slice(0, FINDINGS_MAX);
};

const HOUR_MS = 3600 * 1000;

/** Lines of the last hour, by what they have in common. */
function recent(
  { logged, manifest: { createdMs } }: ReportFacts,
  keyOf: (line: LoggedLine) => string | undefined,
): readonly (readonly [key: string, lines: readonly LoggedLine[], count: number])[] {
  const lines = logged.filter(({ timeMs }) => createdMs - timeMs < HOUR_MS);
  return [...Map.groupBy(lines, keyOf)]
    .flatMap(([key, some]) => {
      const count = some.reduce((all, one) => all + one.count, 0);
      return key === undefined ? [] : [[key, some, count] as const];
    })
    .sort((a, b) => b[2] - a[2])
    .slice(0, FINDINGS_MAX);
}

/** Less often it may be one client that was started twice. */
const MET_MIN = 3;

/** Clients do not retry this error, so applications that start now cannot produce. */
export const rejectedProducers: Rule = ({ rejections }) =>
  Array.from(
    Map.groupBy(rejections ?? [], ({ limit }) => limit),
    ([limit, some]) => ({
      severity: "error",
      subject: limit,
      message: `${counted(
        "broker",
        some.map(({ broker }) => `${broker}`),
      )} rejected new producers in the last minute, because this limit is reached`,
      remedy:
        "the broker's log names the clients that create most ids. Fix them, or raise the limit " +
        `with ${quoted(COMMANDS.setClusterConfig(limit, "N"))}`,
      files: ["features/rejections.json"],
    }),
  );

export const metBounds: Rule = (facts) =>
  recent(facts, ({ bound }) => bound)
    .filter(([, , count]) => count >= MET_MIN)
    .map(([bound, lines, count]) => ({
      severity: "warning",
      subject: bound,
      message:
        `clients reached this limit about ${count} times in the last hour, most recently: ` +
        `${lines.at(-1)?.msg}`,
      sinceMs: lines[0]?.timeMs ?? null,
      remedy: "check these clients, and raise the limit if their load is legitimate",
      files: [...new Set(lines.map(({ file }) => file))],
    }));

const RESOURCE_TYPES: Readonly<Record<string, CommandResource["type"]>> = {
  Topic: "topic",
  Group: "group",
  TransactionalId: "transactional-id",
  Cluster: "cluster",
};

/** `line` is the broker's log line of a denial. */
function accessRemedy(line: string): string {
  const [, principal = "", logged = "", , kind = "", name = ""] = DENIED.exec(line) ?? [];
  const type = RESOURCE_TYPES[kind];
  if (type === undefined) return `add an ACL that allows ${logged} on this ${kind}`;
  const entry = { principal, operation: logged.replaceAll("_", ""), resource: { type, name } };
  if (line.includes(" based on rule MatchingAcl")) {
    return `remove the Deny ACL that ${quoted(COMMANDS.explainAccess(entry))} shows`;
  }
  if (type !== "topic" || logged !== "DESCRIBE") return quoted(COMMANDS.allow(entry));
  // Producers and consumers look the topic up first, so the line does not say which this is.
  return (
    `${quoted(COMMANDS.allowProducer(principal, name))} for a producer, or ` +
    `${quoted(COMMANDS.allowConsumer(principal, name))} for a consumer`
  );
}

/** Each principal once, with what it was denied most. A line may stand for many requests. */
export const deniedClients: Rule = (facts) =>
  recent(facts, ({ msg }) => DENIED.exec(msg)?.[1]).map(([principal, lines, count]) => {
    const all = Map.groupBy(lines, ({ msg }) => {
      const [, , operation, , type, name] = DENIED.exec(msg) ?? [];
      return `${operation} on ${type} ${name}`;
    });
    const [first] = [...all.values()].sort((a, b) => b.length - a.length);
    const [, , , host = ""] = DENIED.exec(first?.[0]?.msg ?? "") ?? [];
    const requests = count === 1 ? "a request" : `about ${count} requests`;
    const permissions = counted("permission", [...all.keys()]);
    return {
      severity: "warning",
      subject: principal,
      message: `${requests} from ${host} ${count === 1 ? "was" : "were"} denied: ${permissions}`,
      sinceMs: lines[0]?.timeMs ?? null,
      remedy: `if this user should have access: ${accessRemedy(first?.[0]?.msg ?? "")}`,
      files: [...new Set(lines.map(({ file }) => file))],
    };
  });
