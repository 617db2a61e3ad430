// One link for each way to authenticate to a secure test cluster, and the ACLs that a link needs.

import { pbkdf2Sync, randomBytes } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Cluster, unwrap } from "@odradek/client";
import type { TestCluster } from "../harness/cluster.ts";
import { pemFile, USERS } from "../harness/security.ts";

/** The password of the user `mirror`, which the node reads through a config provider. */
export const PASSWORD = "planted-source-password";
export const MIRROR_CLUSTER_ID = "cluster.id=bWlycm9yLWNsdXN0ZXItaQ";
export const LINKS = ["scram512", "scram256", "plain", "oauth", "mtls"] as const;

export function plaintextLinkConfig(link: string, addresses: string): string[] {
  return [`odradek.mirror.links=${link}`, `odradek.mirror.${link}.bootstrap.servers=${addresses}`];
}

export async function linkConfig(source: TestCluster): Promise<string[]> {
  const file = join(source.folder, "secrets.properties");
  await writeFile(file, `password=${PASSWORD}\n`);
  const sasl = (mechanism: string, module: string, options: string) => [
    `bootstrap.servers=${source.brokers.map((id) => source.addressOf(id, "SASL_SSL"))}`,
    "security.protocol=SASL_SSL",
    `sasl.mechanism=${mechanism}`,
    `sasl.jaas.config=org.apache.kafka.common.security.${module}LoginModule required ${options};`,
  ];
  const alice = `username="alice" password="${USERS.alice}"`;
  const mirror = `username="mirror" password="\${file:${file}:password}"`;
  const properties = {
    scram512: sasl("SCRAM-SHA-512", "scram.Scram", mirror),
    scram256: sasl("SCRAM-SHA-256", "scram.Scram", alice),
    plain: sasl("PLAIN", "plain.Plain", alice),
    oauth: sasl("OAUTHBEARER", "oauthbearer.OAuthBearer", 'unsecuredLoginStringClaim_sub="alice"'),
    mtls: [
      `bootstrap.servers=${source.addressOf(1, "SSL")}`,
      "security.protocol=SSL",
      "ssl.keystore.type=PEM",
      `ssl.keystore.location=${pemFile("alice")}`,
    ],
  };
  const trust = ["ssl.truststore.type=PEM", `ssl.truststore.location=${pemFile("ca")}`];
  return [
    "config.providers=file",
    "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider",
    `odradek.mirror.links=${LINKS}`,
    ...LINKS.flatMap((link) =>
      [...properties[link], ...trust].map((line) => `odradek.mirror.${link}.${line}`),
    ),
  ];
}

/** Creates the user `mirror`, and grants the principal exactly the permissions in the guide. */
export async function grantReading({ admin }: Cluster, principal = "User:*"): Promise<void> {
  const [salt, iterations] = [randomBytes(16), 4096];
  const saltedPassword = pbkdf2Sync(PASSWORD, salt, iterations, 64, "sha512");
  const set = [{ mechanism: "SCRAM-SHA-512", salt, saltedPassword, iterations }] as const;
  await admin.alterScramUser({ user: "mirror", set });
  const all = { principal, permission: "allow", resourceName: "*" } as const;
  const created = await admin.createAcls([
    { ...all, resourceType: "topic", operation: "read" },
    { ...all, resourceType: "topic", operation: "describe-configs" },
    { ...all, resourceType: "group", operation: "describe" },
    { ...all, resourceType: "cluster", resourceName: "kafka-cluster", operation: "describe" },
  ]);
  created.forEach(unwrap);
}
