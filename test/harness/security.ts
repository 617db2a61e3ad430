// The listeners, users and certificates of a secure test cluster, for both Odradek and Kafka.

import { join } from "node:path";
import { root } from "./folders.ts";

/** Each listens this many ports above PLAINTEXT, whose anonymous user is a super user. */
export const SECURE_LISTENERS = { SASL_PLAINTEXT: 20, SSL: 30, SASL_SSL: 40 } as const;
/** The passwords for PLAIN and SCRAM. OAUTHBEARER accepts any unsecured token. */
export const USERS = { admin: "adm", alice: "al", bob: "bo" } as const;

/** The values of `kafka-storage format --add-scram`. */
export const SCRAM_CREDENTIALS: readonly string[] = Object.entries(USERS).flatMap(([name, word]) =>
  [256, 512].map((bits) => `SCRAM-SHA-${bits}=[name=${name},password=${word}]`),
);

/** The path of a test certificate, such as `ca`, `server` or `alice`. */
export function pemFile(name: string): string {
  return join(root, "packages/network/testdata/tls", `${name}.pem`);
}

const PLAIN_USERS = Object.entries(USERS).map(([name, word]) => `user_${name}="${word}"`);
const LOGIN_MODULES = {
  plain: `plain.PlainLoginModule required ${PLAIN_USERS.join(" ")}`,
  "scram-sha-256": "scram.ScramLoginModule required",
  "scram-sha-512": "scram.ScramLoginModule required",
  oauthbearer: "oauthbearer.OAuthBearerLoginModule required unsecuredValidatorScopeClaimName=scope",
};
const PROTOCOLS = ["PLAINTEXT", ...Object.keys(SECURE_LISTENERS)].map((name) => `${name}:${name}`);

export const SECURE_CONFIG: readonly string[] = [
  `listener.security.protocol.map=CONTROLLER:PLAINTEXT,${PROTOCOLS}`,
  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users=User:ANONYMOUS;User:admin",
  "delegation.token.secret.key=test-secret",
  "ssl.keystore.type=PEM",
  `ssl.keystore.location=${pemFile("server")}`,
  "ssl.truststore.type=PEM",
  `ssl.truststore.location=${pemFile("ca")}`,
  "listener.name.ssl.ssl.client.auth=requested",
  "listener.name.sasl_ssl.connections.max.reauth.ms=3600000",
  `sasl.enabled.mechanisms=${Object.keys(LOGIN_MODULES).join().toUpperCase()}`,
  ...["sasl_plaintext", "sasl_ssl"].flatMap((listener) =>
    Object.entries(LOGIN_MODULES).map(
      ([mechanism, module]) =>
        `listener.name.${listener}.${mechanism}.sasl.jaas.config=` +
        `org.apache.kafka.common.security.${module};`,
    ),
  ),
];

/** Brokers authenticate to each other with their certificate. */
export const REPLICATION_OVER_TLS: readonly string[] = [
  "inter.broker.listener.name=SSL",
  "super.users=User:ANONYMOUS;User:admin;User:CN=server,O=Odradek",
];
