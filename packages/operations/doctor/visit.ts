// One address, as a client of this machine finds it: how far one gets, and what is told there.

import { type Address, type Clock, reason, systemClock } from "@odradek/base";
import { Link, type LinkOptions } from "@odradek/client/cluster/link";
import { BrokerRefused, isTurnedAway, throwIfRefused } from "@odradek/client/refused";
import type { NodeRoute } from "@odradek/network/outgoing/dial";
import { RequestTimeout } from "@odradek/network/outgoing/peer_faults";
import { errors } from "@odradek/protocol/errors";
import { DescribeCluster } from "@odradek/protocol/messages/describe_cluster";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { accessAt } from "../snapshot/access.ts";
import { checkQuorum } from "../snapshot/reachability.ts";

/** Where the way to an address ends. */
export type DeadEnd =
  /** The name has no address. */
  | "unknown host"
  | "refused"
  /** The connection failed for an unknown reason. */
  | "no way"
  /** By its certificate or login, or for want of them. */
  | "turned away"
  /** Connected, and then nothing in time. */
  | "silent"
  /** Connected, and then nothing that makes sense. */
  | "no broker";

export interface KnownNode extends Address {
  readonly id: number;
  readonly isFenced: boolean;
}

export interface AdvertisedCluster {
  readonly clusterId: string;
  readonly nodes: readonly KnownNode[];
}

export interface Visit {
  readonly address: Address;
  /** Undefined: it has been reached. */
  readonly deadEnd: DeadEnd | undefined;
  /** The error message of the dead end. */
  readonly why: string;
  readonly told: AdvertisedCluster | undefined;
  /** False: another node than the one that was meant. */
  readonly isMeant: boolean;
}

const BROKER = 4;
const FENCED_SINCE = 2;
const HOST_CODES = ["ENOTFOUND", "EAI_AGAIN", "EAI_NONAME"];

export interface VisitSettings extends NodeRoute, Pick<LinkOptions, "expected"> {
  readonly clientId: string;
  /** Default: the system clock. */
  readonly clock?: Clock;
  /** The timeout of each request, and of connecting. */
  readonly requestTimeoutMs: number;
}

/** `meant`: the node that is said to be there. */
export async function visit(
  address: Address,
  settings: VisitSettings,
  meant?: number,
): Promise<Visit> {
  const found = { address, deadEnd: undefined, why: "", isMeant: true };
  let hasConnected = false;
  try {
    const link = await openLink(address, settings, () => (hasConnected = true));
    try {
      const told = await askCluster(link);
      return { ...found, told, isMeant: meant === undefined || (await isNode(link, meant)) };
    } finally {
      link.close();
    }
  } catch (error) {
    const why = reason(error);
    const after = error instanceof RequestTimeout ? "silent" : "no broker";
    const isStranger = isTurnedAway(error);
    const deadEnd = isStranger ? "turned away" : hasConnected ? after : deadEndOf(error);
    return { ...found, deadEnd, why, told: undefined };
  }
}

/** The result of `controllerTrouble` for a user who may not describe the quorum. */
export const CONTROLLERS_DENIED = "this user lacks Describe on the cluster";

/** Why the broker reports no active controller; undefined if it does. */
export async function controllerTrouble(
  address: Address,
  settings: VisitSettings,
): Promise<string | undefined> {
  try {
    const link = await openLink(address, settings);
    try {
      if (!(await accessAt(link))("Describe")) return CONTROLLERS_DENIED;
      await checkQuorum(link);
      return undefined;
    } finally {
      link.close();
    }
  } catch (error) {
    const isDenied =
      error instanceof BrokerRefused && error.error === "CLUSTER_AUTHORIZATION_FAILED";
    return isDenied ? CONTROLLERS_DENIED : reason(error);
  }
}

export function openLink(
  address: Address,
  { transport, sasl, clientId, requestTimeoutMs, expected, clock = systemClock }: VisitSettings,
  connected = (): unknown => undefined,
): Promise<Link> {
  return Link.open(address, {
    transport: {
      connect: async (to, signal) => {
        const socket = await transport.connect(to, signal);
        connected();
        return socket;
      },
    },
    sasl,
    expected,
    clock,
    clientId,
    connectTimeoutMs: requestTimeoutMs,
    requestTimeoutMs,
  });
}

async function askCluster(link: Link): Promise<AdvertisedCluster> {
  const answer = await link.ask(DescribeCluster, (version) => ({
    includeClusterAuthorizedOperations: false,
    ...(version < FENCED_SINCE ? {} : { includeFencedBrokers: true }),
  }));
  throwIfRefused(answer.errorCode, answer.errorMessage);
  const nodes = answer.brokers.map((one) => {
    const { brokerId: id, host, port, isFenced } = one;
    return { id, host, port, isFenced };
  });
  return { clusterId: answer.clusterId, nodes };
}

/** No response names its sender, but a broker describes only its own configs. */
async function isNode(link: Link, id: number): Promise<boolean> {
  const resource = { resourceType: BROKER, resourceName: `${id}`, configurationKeys: ["node.id"] };
  const { results } = await link.ask(DescribeConfigs, { resources: [resource] });
  return results[0]?.errorCode !== errors.INVALID_REQUEST.code;
}

function deadEndOf(error: unknown): DeadEnd {
  const cause = error instanceof Error ? error.cause : undefined;
  const code = cause instanceof Error && "code" in cause ? String(cause.code) : "";
  if (HOST_CODES.includes(code)) return "unknown host";
  return code === "ECONNREFUSED" ? "refused" : "no way";
}
