// Explains why a client cannot reach an address or create a topic, and which setting fixes it.

import { type Address, addressText } from "@odradek/base";
import { COMMANDS, quoted } from "../../commands.ts";
import type { DeadEnd, KnownNode, Visit } from "../../doctor/visit.ts";
import type { TopicTrouble, WantedTopics } from "../../doctor/wanted_topics.ts";
import type { NodeVisit } from "../../doctor/way.ts";
import type { FindingFields } from "../finding.ts";

type Explanation = Pick<FindingFields, "message" | "remedy">;

const LOOPBACK = /^(localhost|127\..*|::1)$/;

export const bootstrapSubject = ({ address }: Visit): string => `bootstrap ${addressText(address)}`;
export const nodeSubject = (node: KnownNode): string => `node ${node.id} at ${addressText(node)}`;
export const topicSubject = (name: string | undefined): string =>
  name === undefined ? "new topics" : `topic ${name}`;

function errorOf(subject: string, explanation: Explanation | undefined): FindingFields[] {
  if (explanation === undefined) return [];
  return [{ severity: "error", subject, ...explanation, files: ["cluster/nodes.json"] }];
}

export function bootstrapFindings(visits: readonly Visit[]): FindingFields[] {
  const first = visits.find(({ told }) => told !== undefined);
  const explain = (visit: Visit): Explanation | undefined => {
    if (visit.deadEnd !== undefined) {
      return { message: faultOf(visit.deadEnd, visit), remedy: BOOTSTRAP[visit.deadEnd] };
    }
    if (first === undefined || visit.told?.clusterId === first.told?.clusterId) return undefined;
    return otherCluster(visit, first);
  };
  return visits.flatMap((visit) => errorOf(bootstrapSubject(visit), explain(visit)));
}

const BOOTSTRAP: Readonly<Record<DeadEnd, string>> = {
  "unknown host":
    "use a host name that this machine can resolve; container names resolve only " +
    "inside their container network",
  "refused":
    "check that the node is running and its port is published (-p, or ports: in a " +
    "compose file); a broker opens its port only after it registers with a controller: " +
    "check with odradek health",
  "no way": "check that the host is correct, its port is published, and no firewall blocks it",
  "turned away":
    "check that security.protocol, ssl.truststore.location and the credentials" +
    " in --command-config match this listener",
  "silent":
    "check whether the node is hung or overloaded: see its log, its CPU usage, and odradek " +
    "health --live on its machine",
  "no broker":
    "check that this is a broker listener without TLS or SASL, which need --command-config; " +
    "in a container, listeners must bind to 0.0.0.0, not localhost, to be reachable through a " +
    "published port",
};

/** `name` is the topic that a client wants to use, if the user has named one. */
export function topicFindings(wanted: WantedTopics, name: string | undefined): FindingFields[] {
  const { offsets, shareState } = wanted;
  const offsetsKey = "offsets.topic.replication.factor";
  const shareKey = "share.coordinator.state.topic.replication.factor";
  return [
    ...errorOf("groups", offsets && uncreatable("__consumer_offsets", offsets, offsetsKey)),
    ...errorOf(topicSubject(name), explainTopic(wanted, name)),
    ...errorOf(
      "share groups",
      shareState && uncreatable("__share_group_state", shareState, shareKey),
    ),
  ];
}

function explainTopic(
  { named, isThere, isAutomatic, access }: WantedTopics,
  name: string | undefined,
): Explanation | undefined {
  // A policy may forbid the probe's name or the default settings, which is not a fault.
  if (name === undefined && named?.error === "POLICY_VIOLATION") return undefined;
  if (access === "none") {
    const remedy =
      `${quoted(COMMANDS.allowProducer("User:NAME", `${name}`))} for a producer, or ` +
      `${quoted(COMMANDS.allowConsumer("User:NAME", `${name}`))} for a consumer`;
    return { message: "this user lacks the Describe permission on it", remedy };
  }
  if (access === "describe") return undefined;
  if (named !== undefined) {
    const what = name ?? "a topic with default settings";
    return uncreatable(what, named, "default.replication.factor");
  }
  if (isThere || name === undefined || isAutomatic) return undefined;
  return {
    message: "the topic does not exist, and automatic topic creation is disabled",
    remedy: `${quoted(COMMANDS.createTopic(name))}, or set auto.create.topics.enable`,
  };
}

function uncreatable(topic: string, { error, why }: TopicTrouble, key: string): Explanation {
  const remedies: Readonly<Record<string, string>> = {
    INVALID_REPLICATION_FACTOR: `start more brokers, or set ${key} to the number of brokers`,
    TOPIC_AUTHORIZATION_FAILED: "create it as another user, or grant this one Create on it",
    INVALID_TOPIC_EXCEPTION: "choose another name: '.' and '_' collide in metric names",
    POLICY_VIOLATION: "create it with a name and settings that the policy allows",
  };
  const message = `${topic} cannot be created: ${why}`;
  return { message, remedy: remedies[error] ?? "see the log of the active controller" };
}

/** `reached` is the bootstrap server that listed the nodes. */
export function nodeFindings(all: readonly NodeVisit[], reached: Visit): FindingFields[] {
  const explain = ({ node, visit }: NodeVisit): Explanation | undefined => {
    const twin = all.find(
      (other) => other.node.id !== node.id && addressText(other.node) === addressText(node),
    );
    // If two nodes advertise one address, the node that responds there is the correct one.
    if (twin !== undefined && (!visit.isMeant || visit.deadEnd !== undefined)) {
      return sameAddress(node.id, twin.node.id);
    }
    if (node.isFenced) return fenced(node, visit);
    if (visit.deadEnd !== undefined) {
      const remedy = nodeRemedy(node, visit.deadEnd, reached.address);
      return { message: faultOf(visit.deadEnd, visit), remedy };
    }
    if (visit.told?.clusterId !== reached.told?.clusterId) {
      return otherCluster(visit, reached);
    }
    if (visit.isMeant) return undefined;
    const message = "a different node responds at this address";
    const remedy = `${advertise(node.id)} its own address, and publish its own port`;
    return { message, remedy };
  };
  return all.flatMap((one) => errorOf(nodeSubject(one.node), explain(one)));
}

function nodeRemedy({ id, host }: KnownNode, deadEnd: DeadEnd, reached: Address): string {
  if (deadEnd === "no broker" || deadEnd === "turned away" || deadEnd === "silent") {
    return BOOTSTRAP[deadEnd];
  }
  const isElsewhere = LOOPBACK.test(host) && !LOOPBACK.test(reached.host);
  if (deadEnd === "unknown host" || isElsewhere) {
    const why = isElsewhere ? `${host} refers to the client's own machine: ` : "";
    return `${why}${advertise(id)} a host that clients can reach, such as ${reached.host}`;
  }
  const publish =
    `start node ${id} if it is down; otherwise publish this port ` +
    "(-p, or ports: in a compose file)";
  const isHostRight = host === reached.host;
  const other = isHostRight ? "the published port" : `the correct host if ${host} is wrong`;
  return `${publish}, or ${advertise(id)} ${other}`;
}

const advertise = (id: number): string => `set advertised.listeners of node ${id} to`;

function sameAddress(id: number, other: number): Explanation {
  const message = `node ${other} advertises the same address: clients cannot reach both`;
  return { message, remedy: `${advertise(id)} a unique address` };
}

function fenced({ id }: KnownNode, { deadEnd }: Visit): Explanation {
  const message =
    "fenced: the controller receives no heartbeats from it, and it leads no partitions";
  const remedy =
    deadEnd === undefined
      ? `check that node ${id} can reach the controllers: run odradek health on its machine`
      : `start node ${id}, which is also unreachable; its log shows why it exited; if it was ` +
        `decommissioned: ${quoted(COMMANDS.unregister(id))}`;
  return { message, remedy };
}

function otherCluster(visit: Visit, first: Visit): Explanation {
  const [id, expected] = [visit.told?.clusterId, first.told?.clusterId];
  return {
    message:
      `it belongs to cluster ${id}, ` + `but ${addressText(first.address)} belongs to ${expected}`,
    remedy:
      "use addresses of a single cluster; if this node should join the other cluster, set its " +
      "cluster.id (CLUSTER_ID) to that id and start it with empty log directories",
  };
}

function faultOf(deadEnd: DeadEnd, { address: { host }, why }: Visit): string {
  const faults: Readonly<Record<DeadEnd, string>> = {
    "unknown host": `cannot resolve host ${host}`,
    "refused": "connection refused",
    "no way": `cannot connect: ${why}`,
    "turned away": `the node rejected this client: ${why}`,
    "silent": `it accepts connections but does not respond: ${why}`,
    "no broker": `the port accepts connections but does not respond as a Kafka broker: ${why}`,
  };
  return faults[deadEnd];
}
