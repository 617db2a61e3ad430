// Kafka's own tools on the settings that a directory of Apache Kafka has brought along: they show
// them as they were, and change them.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { connect } from "@odradek/client";
import { type Ended, toolsIn } from "../../compatibility/tools/tools.ts";
import type { Expected } from "../expected.ts";
import type { Facts } from "../facts.ts";
import { ALICE, errorOf, write } from "./login_facts.ts";

export interface ToolsOptions {
  /** The folder with the reference's scripts. */
  readonly peers: string;
  /** For files of this check. */
  readonly folder: string;
  /** A listener without authentication or authorization. */
  readonly address: string;
  /** Where clients log in by SCRAM. */
  readonly loginAddress: string;
}

/** A super user whom `kafka-configs` makes. */
export const ADMIN = "od-admin";
const ADMIN_PASSWORD = "admin-secret";
const CHANGED = "alice-changed";
const TOPIC = "od-compact";
const SETTINGS_OF_ALICE = [
  "Quota configs for user-principal 'alice' are " +
    "producer_byte_rate=1048576.0, request_percentage=12.5",
  "SCRAM credential configs for user-principal 'alice' are " +
    "SCRAM-SHA-256=iterations=4096, SCRAM-SHA-512=iterations=8192",
];

export async function checkTools(
  facts: Facts,
  { peers, folder, address, loginAddress }: ToolsOptions,
  { acls = [], topics }: Expected,
): Promise<void> {
  const { kafka } = toolsIn(peers);
  const ofAdmin = join(folder, "admin.properties");
  await writeFile(ofAdmin, loginProperties(ADMIN, ADMIN_PASSWORD));
  const credential = (password: string) => `SCRAM-SHA-512=[iterations=4096,password=${password}]`;
  const user = (name: string) => ["--entity-type", "users", "--entity-name", name];
  const open = ["--bootstrap-server", address];
  const made = ["--alter", "--add-config", credential(ADMIN_PASSWORD), ...user(ADMIN)];
  await facts.check(
    "kafka-configs makes a user",
    0,
    async () => (await kafka("kafka-configs", [...open, ...made])).code,
  );
  const asAdmin = ["--bootstrap-server", loginAddress, "--command-config", ofAdmin];
  const run = async (tool: string, args: readonly string[]): Promise<string> =>
    textOf(await kafka(tool, [...asAdmin, ...args]));
  const configs = (...args: string[]) => run("kafka-configs", args);
  const rules = (...args: string[]) => run("kafka-acls", args);

  const sorted = [...acls].sort();
  await facts.check("kafka-acls --list", sorted, async () => listed(await rules("--list")));
  await facts.check("kafka-configs --describe of alice", SETTINGS_OF_ALICE, async () => {
    const text = await configs("--describe", ...user(ALICE.username));
    return text.trim().split("\n").sort();
  });
  await facts.check(`kafka-configs --describe of ${TOPIC}`, topics[TOPIC]?.configs, async () => {
    const text = await configs("--describe", "--entity-type", "topics", "--entity-name", TOPIC);
    const settings = [...text.matchAll(/^ +([^=\s]+)=(.*?) sensitive=/gm)];
    return Object.fromEntries(settings.map(([, name = "", value]) => [name, value]));
  });

  const asAlice = async (password: string): Promise<string> => {
    const sasl = { mechanism: "SCRAM-SHA-512", username: ALICE.username, password } as const;
    await using alice = connect(loginAddress, { sasl });
    return await errorOf(write(alice));
  };
  const compare = async (when: string, error: string, password: string): Promise<void> =>
    facts.check(`alice writes after ${when}`, error, () => asAlice(password));
  const denied = "TOPIC_AUTHORIZATION_FAILED";
  const rule = ["--allow-principal", "User:alice", "--operation", "Write", "--topic", "od-plain"];
  await rules("--add", ...rule);
  await compare("kafka-acls --add", "NONE", ALICE.password);
  await rules("--remove", "--force", ...rule);
  await compare("kafka-acls --remove", denied, ALICE.password);
  await configs("--alter", "--add-config", credential(CHANGED), ...user(ALICE.username));
  await compare("a new password", "SASL_AUTHENTICATION_FAILED", ALICE.password);
  await compare("a new password, with it,", denied, CHANGED);
}

function loginProperties(username: string, password: string): string {
  const module = "org.apache.kafka.common.security.scram.ScramLoginModule";
  return [
    "security.protocol=SASL_PLAINTEXT",
    "sasl.mechanism=SCRAM-SHA-512",
    `sasl.jaas.config=${module} required username="${username}" password="${password}";`,
  ].join("\n");
}

function textOf({ code, output, errors }: Ended): string {
  if (code !== 0) throw new Error(`exit ${code}: ${output}${errors}`);
  return output;
}

/** The rules as the reference writes them. */
function listed(text: string): string[] {
  return text
    .split("Current ACLs for resource `")
    .slice(1)
    .flatMap((part) => {
      const [pattern = "", rest = ""] = part.split("`:");
      const entries = rest
        .split("\n")
        .map((line) => line.trim())
        .filter((line) => line !== "");
      return entries.map((entry) => `(pattern=${pattern}, entry=${entry})`);
    })
    .sort();
}
