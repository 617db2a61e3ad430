// The principals that a broker depends on. Tools read them to detect a lockout, by requesting
// `PRINCIPALS_KEY` alone with DescribeConfigs; Apache Kafka ignores a key that it does not know.

import type { PrincipalGroups } from "@odradek/protocol/acls";
import type { NodeConfig } from "../configs/node_config.ts";
import { routeToBrokers, routeToControllers } from "../configs/security/node_routes.ts";

export const PRINCIPALS_KEY = "odradek.principals";

export interface NodePrincipal {
  /** Null if the peer derives it from a certificate or a token. */
  readonly principal: string | null;
  /** Null without SASL. */
  readonly mechanism: string | null;
}

/** The JSON value of the key. It is null unless the caller has Alter on the cluster. */
export interface BrokerPrincipals {
  readonly caller: string;
  /** The caller's IP address, as ACLs see it. */
  readonly host: string;
  readonly superUsers: readonly string[];
  readonly nodes: readonly NodePrincipal[];
  readonly isOpenWithoutAcls: boolean;
  readonly callerGroups?: PrincipalGroups | undefined;
  /** Whether the broker reads groups from tokens. Absent if it does not. */
  readonly usesGroups?: boolean | undefined;
}

/** How a broker authenticates to other brokers and to controllers. */
export function nodePrincipals(node: NodeConfig): NodePrincipal[] {
  return [routeToBrokers(node), routeToControllers(node)].map(({ sasl, tls }) => {
    if (sasl === undefined) return { principal: tls ? null : "User:ANONYMOUS", mechanism: null };
    const isUser = "username" in sasl && !sasl.isDelegationToken;
    return { principal: isUser ? `User:${sasl.username}` : null, mechanism: sasl.mechanism };
  });
}
