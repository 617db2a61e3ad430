// Maps Kafka's consumer properties for the group protocol to options of the client.

import { ASSIGNOR_NAMES, type AssignorName, type GroupConsumerOptions } from "@odradek/client";
import { Failure } from "../failure.ts";
import { milliseconds } from "../flags/connection.ts";

type Properties = ReadonlyMap<string, string>;

const STRATEGY = "partition.assignment.strategy";
const REMOTE_ASSIGNOR = "group.remote.assignor";
/** The default of Kafka's tool, which leaves the group open to eager members. */
const DEFAULT_ASSIGNORS: readonly AssignorName[] = ["range", "cooperative-sticky"];

/** Throws Failure for a property that does not apply to the selected protocol. */
export function protocolSettings(properties: Properties): Partial<GroupConsumerOptions> {
  const protocol = properties.get("group.protocol") ?? "classic";
  switch (protocol.trim().toLowerCase()) {
    case "classic":
      rejectAny(properties, [REMOTE_ASSIGNOR], "classic");
      return classicSettings(properties);
    case "consumer":
      rejectAny(properties, [STRATEGY, "session.timeout.ms", "heartbeat.interval.ms"], "consumer");
      return {
        groupProtocol: "consumer",
        serverAssignor: properties.get(REMOTE_ASSIGNOR) || undefined,
        rack: properties.get("client.rack"),
      };
    default:
      throw new Failure(`group.protocol must be classic or consumer, not "${protocol}"`);
  }
}

function rejectAny(properties: Properties, keys: readonly string[], protocol: string): void {
  const key = keys.find((one) => properties.get(one));
  if (key === undefined) return;
  throw new Failure(`${key} does not apply to group.protocol=${protocol}: remove it`);
}

function classicSettings(properties: Properties): Partial<GroupConsumerOptions> {
  const sessionTimeoutMs = milliseconds(properties, "session.timeout.ms");
  const heartbeatMs = milliseconds(properties, "heartbeat.interval.ms");
  return {
    assignors: properties.get(STRATEGY)?.split(",").map(assignorOf) ?? DEFAULT_ASSIGNORS,
    ...(sessionTimeoutMs === undefined ? {} : { sessionTimeoutMs }),
    ...(heartbeatMs === undefined ? {} : { heartbeatMs }),
  };
}

/** By name or by Kafka's class: `org.apache.kafka.clients.consumer.RoundRobinAssignor`. */
function assignorOf(text: string): AssignorName {
  const short = text
    .trim()
    .replace(/^.*\./, "")
    .replace(/Assignor$/, "")
    .replaceAll(/(?<=[a-z])([A-Z])/g, "-$1")
    .toLowerCase();
  const found = ASSIGNOR_NAMES.find(
    (name) =>
      name === short || name.replaceAll("-", "").toLowerCase() === short.replaceAll("-", ""),
  );
  if (found !== undefined) return found;
  throw new Failure(`Unknown assignor "${text}": use ${ASSIGNOR_NAMES.join(", ")}`);
}
