// How a client logs in to a secured node: by variables, which every program in programs/ reads.

import { pbkdf2Sync, randomBytes } from "node:crypto";
import { fileURLToPath } from "node:url";
import { Admin, type Cluster } from "@odradek/client";

export interface ClientSecurity {
  /** As the outcome names it. */
  readonly name: string;
  readonly protocol: "SSL" | "SASL_SSL";
  /** Keys of the listener, without its prefix. */
  readonly settings: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

const file = (name: string): string =>
  fileURLToPath(new URL(`../../packages/network/testdata/tls/${name}.pem`, import.meta.url));

const USER = { SASL_USER: "alice", SASL_PASSWORD: "alice-secret" };
const ITERATIONS = 4096;
const MODULES = "org.apache.kafka.common.security";

export const BY_SCRAM: ClientSecurity = {
  name: "TLS and SCRAM",
  protocol: "SASL_SSL",
  settings: [`scram-sha-512.sasl.jaas.config=${MODULES}.scram.ScramLoginModule required;`],
  environment: { TLS_CA: file("ca"), SASL_MECHANISM: "SCRAM-SHA-512", ...USER },
};

export const BY_CERTIFICATE: ClientSecurity = {
  name: "mTLS",
  protocol: "SSL",
  settings: ["ssl.client.auth=required", `ssl.truststore.location=${file("ca")}`],
  environment: { TLS_CA: file("ca"), TLS_CERT: file("client"), TLS_KEY: file("client") },
};

/** An unsigned token that expires in 2100, since there is no identity provider. */
const token = [{ alg: "none" }, { sub: "alice", iat: 1, exp: 4_102_444_800 }]
  .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
  .join(".");

export const BY_TOKEN: ClientSecurity = {
  name: "OAUTHBEARER",
  protocol: "SASL_SSL",
  settings: [
    `oauthbearer.sasl.jaas.config=${MODULES}.oauthbearer.OAuthBearerLoginModule required ` +
      "unsecuredValidatorScopeClaimName=scope;",
  ],
  environment: { TLS_CA: file("ca"), SASL_TOKEN: `${token}.` },
};

/**
 * The settings of a node with a secured listener at the port, and a plain one above it for those
 * who watch the scenario.
 */
export function secureListener({ protocol, settings }: ClientSecurity, port: number): string[] {
  const name = protocol.toLowerCase();
  const mechanism = /^(.*)\.sasl\.jaas/.exec(settings[0] ?? "")?.[1]?.toUpperCase();
  const map = `CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,${protocol}:${protocol}`;
  return [
    `listeners=${protocol}://127.0.0.1:${port},PLAINTEXT://127.0.0.1:${port + 1}`,
    `listener.security.protocol.map=${map}`,
    "inter.broker.listener.name=PLAINTEXT",
    `ssl.keystore.location=${file("server")}`,
    ...(mechanism === undefined ? [] : [`sasl.enabled.mechanisms=${mechanism}`]),
    ...settings.map((setting) => `listener.name.${name}.${setting}`),
  ];
}

/** Creates the user as whom clients log in. */
export async function createUser(cluster: Cluster): Promise<void> {
  const salt = new Uint8Array(randomBytes(16));
  const { SASL_USER: user, SASL_PASSWORD: password } = USER;
  const saltedPassword = new Uint8Array(pbkdf2Sync(password, salt, ITERATIONS, 64, "sha512"));
  const credential = { mechanism: "SCRAM-SHA-512", iterations: ITERATIONS, salt } as const;
  await new Admin(cluster).alterScramUser({ user, set: [{ ...credential, saltedPassword }] });
}
