// What visits show: for each hop on the way to a cluster whether it works, and if not what is wrong
// and what to set. Pure.

import { type Address, addressText } from "@odradek/base";
import { CONTROLLERS_DENIED, type DeadEnd, type KnownNode, type Visit } from "./visit.ts";
import type { TopicTrouble, WantedTopics } from "./wanted_topics.ts";

export interface Finding {
  /** `bootstrap 127.0.0.1:9092`, `node 1 at broker-1:9092`, `controllers`. */
  readonly hop: string;
  /** Null if no fault was found. */
  readonly fault: string | null;
  /** null: there is none. */
  readonly remedy: string | null;
  /** Why the hop could not be checked, or only in part. */
  readonly notChecked?: string;
  /** A risk that does not affect clients, and so is not a fault. */
  readonly warning?: string;
}

const LOOPBACK = /^(localhost|127\..*|::1)$/;

export function bootstrapFindings(visits: readonly Visit[]): Finding[] {
  const first = visits.find(({ told }) => told !== undefined);
  return visits.map((visit) => {
    const hop = `bootstrap ${addressText(visit.address)}`;
    if (visit.deadEnd !== undefined) {
      return { hop, fault: faultOf(visit.deadEnd, visit), remedy: BOOTSTRAP[visit.deadEnd] };
    }
    if (first === undefined || visit.told?.clusterId === first.told?.clusterId) return well(hop);
    return { hop, ...otherCluster(visit, first) };
  });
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

export function controllerFinding(trouble: string | undefined): Finding {
  const hop = "controllers";
  if (trouble === undefined) return well(hop);
  if (trouble === CONTROLLERS_DENIED) return notChecked(hop, trouble);
  return {
    hop,
    fault: `the brokers cannot reach an active controller: ${trouble}`,
    remedy:
      "check that a majority of the controllers is running, and that the brokers' " +
      "controller.quorum.voters or controller.quorum.bootstrap.servers lists their addresses",
  };
}

/** `name`: of the topic that was asked for, if one was. */
export function topicFindings(wanted: WantedTopics, name: string | undefined): Finding[] {
  const findings = [groupsFinding(wanted), topicFinding(wanted, name)];
  if (wanted.shareState === undefined) return findings;
  const key = "share.coordinator.state.topic.replication.factor";
  const problem = uncreatable("__share_group_state", wanted.shareState, key);
  return [...findings, { hop: "share groups", ...problem }];
}

function groupsFinding({ offsets, unchecked }: WantedTopics): Finding {
  const hop = "groups";
  if (offsets === undefined) return unchecked ? notChecked(hop, unchecked) : well(hop);
  return { hop, ...uncreatable("__consumer_offsets", offsets, "offsets.topic.replication.factor") };
}

function topicFinding(
  { named, isThere, isAutomatic, access, unchecked }: WantedTopics,
  name: string | undefined,
): Finding {
  const hop = name === undefined ? "new topics" : `topic ${name}`;
  // A policy may forbid the probe's name or the default settings, which is not a fault.
  if (name === undefined && named?.error === "POLICY_VIOLATION") {
    return notChecked(hop, "a policy restricts them, so name one with --topic");
  }
  if (access === "none") {
    const remedy =
      `odradek acls --add --allow-principal User:NAME --topic ${name} with --producer, or with ` +
      "--consumer --group GROUP";
    return { hop, fault: "this user lacks the Describe permission on it", remedy };
  }
  if (access === "describe") return notChecked(hop, "this user lacks Read and Write on it");
  if (named !== undefined) {
    const what = name ?? "a topic with default settings";
    return { hop, ...uncreatable(what, named, "default.replication.factor") };
  }
  if (isThere) return well(hop);
  if (name !== undefined && !isAutomatic) {
    const remedy = `odradek topics --create --topic ${name}, or set auto.create.topics.enable`;
    const fault = "the topic does not exist, and automatic topic creation is disabled";
    return { hop, fault, remedy };
  }
  if (unchecked === undefined) return well(hop);
  return notChecked(hop, name === undefined ? unchecked : `it does not exist, and ${unchecked}`);
}

function uncreatable(
  topic: string,
  { error, why }: TopicTrouble,
  key: string,
): Omit<Finding, "hop"> {
  const remedies: Readonly<Record<string, string>> = {
    INVALID_REPLICATION_FACTOR: `start more brokers, or set ${key} to the number of brokers`,
    TOPIC_AUTHORIZATION_FAILED: "create it as another user, or grant this one Create on it",
    INVALID_TOPIC_EXCEPTION: "choose another name: '.' and '_' collide in metric names",
    POLICY_VIOLATION: "create it with a name and settings that the policy allows",
  };
  const fault = `${topic} cannot be created: ${why}`;
  return { fault, remedy: remedies[error] ?? "see the log of the active controller" };
}

export interface NodeVisit {
  readonly node: KnownNode;
  readonly visit: Visit;
}

/** `reached`: the bootstrap that told of the nodes. */
export function nodeFindings(all: readonly NodeVisit[], reached: Visit): Finding[] {
  return all.map(({ node, visit }) => {
    const hop = `node ${node.id} at ${addressText(node)}`;
    const twin = all.find(
      (other) => other.node.id !== node.id && addressText(other.node) === addressText(node),
    );
    // If two nodes advertise one address, the node that responds there is the correct one.
    if (twin !== undefined && (!visit.isMeant || visit.deadEnd !== undefined)) {
      return { hop, ...sameAddress(node.id, twin.node.id) };
    }
    if (node.isFenced) return { hop, ...fenced(node, visit) };
    if (visit.deadEnd !== undefined) {
      const remedy = nodeRemedy(node, visit.deadEnd, reached.address);
      return { hop, fault: faultOf(visit.deadEnd, visit), remedy };
    }
    if (visit.told?.clusterId !== reached.told?.clusterId) {
      return { hop, ...otherCluster(visit, reached) };
    }
    if (visit.isMeant) return well(hop);
    const fault = "a different node responds at this address";
    const remedy = `${advertise(node.id)} its own address, and publish its own port`;
    return { hop, fault, remedy };
  });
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

function sameAddress(id: number, other: number): Omit<Finding, "hop"> {
  const fault = `node ${other} advertises the same address: clients cannot reach both`;
  return { fault, remedy: `${advertise(id)} a unique address` };
}

function fenced({ id }: KnownNode, { deadEnd }: Visit): Omit<Finding, "hop"> {
  const fault = "fenced: the controller receives no heartbeats from it, and it leads no partitions";
  const remedy =
    deadEnd === undefined
      ? `check that node ${id} can reach the controllers: run odradek health on its machine`
      : `start node ${id}, which is also unreachable; its log shows why it exited; if it was ` +
        `decommissioned: odradek cluster unregister --id ${id}`;
  return { fault, remedy };
}

function otherCluster(visit: Visit, first: Visit): Omit<Finding, "hop"> {
  const [id, expected] = [visit.told?.clusterId, first.told?.clusterId];
  return {
    fault: `it belongs to cluster ${id}, but ${addressText(first.address)} belongs to ${expected}`,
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

export function notChecked(hop: string, why: string): Finding {
  return { ...well(hop), notChecked: why };
}

export const well = (hop: string): Finding => ({ hop, fault: null, remedy: null });
