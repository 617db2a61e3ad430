// Kafka's tools show and change the ACLs, users and configs of a node on Kafka's data directory.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { kafkaTool } from "../harness/java/kafka.ts";
import { runCommand } from "../harness/run_command.ts";
import { DENIED, UNAUTHENTICATED, writeAsAlice } from "./alice.ts";
import { openArchive, readArchived } from "./archives.ts";

const ARCHIVE = "kafka/directories/clean";
const MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule";
const ADMIN_CONFIG = `security.protocol=SASL_PLAINTEXT
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=${MODULE} required username="admin" password="new";`;
const SET_PASSWORD = "--alter --add-config SCRAM-SHA-512=[password=new] --user";
const ACL = "--allow-principal User:alice --operation Write --topic od-plain";

const { contents } = await readArchived(ARCHIVE);
await using node = await openArchive(ARCHIVE, { isSecure: true });
const file = join(node.folder, "admin.properties");
await writeFile(file, ADMIN_CONFIG);
const asAdmin = [node.addressOf(1, "SASL_PLAINTEXT"), "--command-config", file];
const run = (tool: string, args: string, server = asAdmin): Promise<string> =>
  runCommand(...kafkaTool(`kafka-${tool}`, ["--bootstrap-server", ...server, ...args.split(" ")]));

await run("configs", `${SET_PASSWORD} admin`, [node.addresses]);
const [, ...acls] = (await run("acls", "--list")).split("Current ACLs");
assert.deepEqual(acls.map((acl) => acl.match(/(?<==)[^,)]+/g)?.join(" ")).sort(), [
  "GROUP * LITERAL User:* * DESCRIBE ALLOW",
  "TOPIC od- PREFIXED User:bob 10.0.0.1 ALL DENY",
  "TOPIC od-plain LITERAL User:alice * READ ALLOW",
  "TRANSACTIONAL_ID od-tx PREFIXED User:alice * ALL ALLOW",
]);
assert.deepEqual((await run("configs", "--describe --user alice")).match(/\S+=[^,\s]+/g)?.sort(), [
  "SCRAM-SHA-256=iterations=4096",
  "SCRAM-SHA-512=iterations=8192",
  "producer_byte_rate=1048576.0",
  "request_percentage=12.5",
]);
const configs = (await run("configs", "--describe --topic od-compact")).matchAll(
  /^ +(\S+)=(\S*)/gm,
);
assert.deepEqual(
  Object.fromEntries(configs.map(([, name, value]) => [name, value])),
  contents["config topic:od-compact"],
);

await run("acls", `--add ${ACL}`);
await writeAsAlice(node);
await run("acls", `--remove --force ${ACL}`);
await assert.rejects(writeAsAlice(node), DENIED);
await run("configs", `${SET_PASSWORD} alice`);
await assert.rejects(writeAsAlice(node), UNAUTHENTICATED);
await assert.rejects(writeAsAlice(node, "new"), DENIED);
console.log("Kafka's tools show and change the stored ACLs, users and configs");
