// TLS and SASL of the listener for clients: the broker's configuration, and what a client needs.

import { Fault } from "@odradek/base";
import type { ClusterSettings } from "@odradek/client";
import { checkOptions } from "@odradek/client/internal";
import type { BrokerConfig, TestBrokerOptions, TestTls } from "../broker_options.ts";
import { selfSigned } from "./certificate.ts";

export interface ListenerSecurity {
  /** The security protocol, which is also the listener's name. */
  readonly protocol: "PLAINTEXT" | "SSL" | "SASL_PLAINTEXT" | "SASL_SSL";
  readonly config: BrokerConfig;
  readonly tls: TestTls | undefined;
  /** Passwords by user; empty without SASL. */
  readonly users: ReadonlyMap<string, string>;
}

const MODULES = "org.apache.kafka.common.security";

/** Throws Fault "configuration" for an invalid option. */
export function listenerSecurity({ tls = false, sasl }: TestBrokerOptions): ListenerSecurity {
  if (![true, false, "mutual"].includes(tls)) {
    throw new Fault("configuration", 'Invalid option tls: expected true, false or "mutual"');
  }
  const users = sasl === undefined ? new Map<string, string>() : usersOf(sasl);
  const plain = tls === false ? "PLAINTEXT" : "SSL";
  const protocol = sasl === undefined ? plain : (`SASL_${plain}` as const);
  const prefix = `listener.name.${protocol.toLowerCase()}`;
  const config: Record<string, string> = sasl === undefined ? {} : saslConfig(prefix, users);
  if (tls === false) return { protocol, config, users, tls: undefined };
  const server = selfSigned("localhost");
  config["ssl.keystore.type"] = "PEM";
  config["ssl.keystore.key"] = server.key;
  config["ssl.keystore.certificate.chain"] = server.cert;
  if (tls === true) return { protocol, config, users, tls: { ca: server.cert } };
  const client = selfSigned("client");
  config["ssl.truststore.type"] = "PEM";
  config["ssl.truststore.certificates"] = client.cert;
  config[`${prefix}.ssl.client.auth`] = "required";
  return { protocol, config, users, tls: { ca: server.cert, ...client } };
}

/** The options with which a client connects, as the first user. */
export function clientSecurity({ tls, users }: ListenerSecurity): ClusterSettings {
  const [first] = users;
  return { tls, sasl: first && { mechanism: "PLAIN", username: first[0], password: first[1] } };
}

function usersOf(sasl: NonNullable<TestBrokerOptions["sasl"]>): Map<string, string> {
  if (typeof sasl === "object") checkOptions(sasl, { of: "sasl", known: { users: true } });
  const users = Object.entries(typeof sasl?.users === "object" ? (sasl.users ?? {}) : {});
  const areValid = users.every((pair) => pair.every((one) => typeof one === "string" && one));
  if (users.length > 0 && areValid) return new Map(users);
  const expected = '{ users: { name: "password" } }, with at least one user';
  throw new Fault("configuration", `Invalid option sasl: expected ${expected}`);
}

function saslConfig(prefix: string, users: ReadonlyMap<string, string>): Record<string, string> {
  const passwords = [...users].map(([name, one]) => `${quoted(`user_${name}`)}=${quoted(one)}`);
  const modules = {
    "PLAIN": `plain.PlainLoginModule required ${passwords.join(" ")}`,
    "SCRAM-SHA-256": "scram.ScramLoginModule required",
    "SCRAM-SHA-512": "scram.ScramLoginModule required",
    "OAUTHBEARER":
      "oauthbearer.OAuthBearerLoginModule required unsecuredValidatorScopeClaimName=scope",
  };
  const entries = Object.entries(modules).map(([mechanism, module]) => [
    `${prefix}.${mechanism.toLowerCase()}.sasl.jaas.config`,
    `${MODULES}.${module};`,
  ]);
  return {
    ...Object.fromEntries(entries),
    "sasl.enabled.mechanisms": Object.keys(modules).join(","),
  };
}

function quoted(text: string): string {
  return `"${text.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`;
}
