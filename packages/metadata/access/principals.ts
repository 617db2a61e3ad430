// The principals that a broker depends on. Tools read them to detect a lockout, by requesting
// `PRINCIPALS_KEY` alone with DescribeConfigs; Apache Kafka ignores a key that it does not know.

import type { PrincipalGroups } from "@odradek/protocol/acls";
import type { NodeConfig } from "../configs/node_config.ts";
import type { ResolvedConfig } from "../configs/resolved_config.ts";
import { routeToBrokers, routeToControllers } from "../configs/security/node_routes.ts";
import { followPlainUsers } from "../configs/security/stored_settings.ts";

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
  /** Absent before release 0.6. */
  readonly authentication?: ClientAuthentication | undefined;
}

/** How clients can authenticate at any listener of a broker. */
export interface ClientAuthentication {
  readonly mechanisms: readonly string[];
  readonly plainUsers: readonly string[];
  /** Whether there can be further users: those of OAuth, Kerberos or mapped certificates. */
  readonly hasUnlistedUsers: boolean;
}

/** The whole value must fit into a string of the protocol. */
const PLAIN_USERS_LENGTH_MAX = 8000;

export function clientAuthentication(
  { listeners, loginSources }: NodeConfig,
  config: ResolvedConfig,
): ClientAuthentication {
  const [mechanisms, users] = [new Set<string>(), new Set<string>()];
  let mapsCertificates = false;
  for (const { name, protocol } of listeners.filter((one) => !one.isController)) {
    mapsCertificates ||=
      protocol === "SSL" && config.valueFor(name, "ssl.principal.mapping.rules") !== "DEFAULT";
    if (!protocol.startsWith("SASL_")) continue;
    const enabled = config.valueFor(name, "sasl.enabled.mechanisms");
    for (const mechanism of enabled) mechanisms.add(mechanism);
    if (!enabled.includes("PLAIN")) continue;
    const read = followPlainUsers({ ...loginSources, newest: () => config }, name, () => undefined);
    for (const user of read().keys()) users.add(user);
  }
  const fits = JSON.stringify([...users]).length <= PLAIN_USERS_LENGTH_MAX;
  const hasProvider = mechanisms.has("OAUTHBEARER") || mechanisms.has("GSSAPI");
  return {
    mechanisms: [...mechanisms],
    plainUsers: fits ? [...users] : [],
    hasUnlistedUsers: !fits || hasProvider || mapsCertificates,
  };
}

/** How a broker authenticates to other brokers and to controllers. */
export function nodePrincipals(node: NodeConfig): NodePrincipal[] {
  return [routeToBrokers(node), routeToControllers(node)].map(({ sasl, tls }) => {
    if (sasl === undefined) return { principal: tls ? null : "User:ANONYMOUS", mechanism: null };
    const isUser = "username" in sasl && !sasl.isDelegationToken;
    return { principal: isUser ? `User:${sasl.username}` : null, mechanism: sasl.mechanism };
  });
}
