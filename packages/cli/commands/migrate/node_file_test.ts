// How the rollback check reads a file.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkMigration } from "@odradek/operations/migrate/check";
import { readKafkaFile } from "@odradek/operations/migrate/rollback/kafka_file";
import { migrationStatus } from "@odradek/operations/migrate/status";
import { factsWith, fileWith, nodeWith } from "@odradek/operations/testing/migration_facts";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readNodeFile } from "./node_file.ts";

const test = suite("node files of a migration");

test("for Kafka, variables resolve references but set no keys", async () => {
  const folder = await mkdtemp(join(tmpdir(), "odradek-node-file-"));
  const [path, variable] = [join(folder, "server.properties"), "KAFKA_NUM_PARTITIONS"];
  const draft = fileWith(1, {
    "config.providers": "env",
    "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
    "broker.rack": `\${env:${variable}}`,
    "create.topic.policy.class.name": "a.Plugin",
    "log.dirs": folder,
  });
  process.env[variable] = "7";
  try {
    assert.ok("sources" in draft);
    await writeFile(path, draft.sources.properties ?? "");
    const file = await readNodeFile(path, "kafka");
    assert.ok("sources" in file);
    const { settings } = readKafkaFile(file.sources);
    assert.equal([settings.get("broker.rack"), settings.has("num.partitions")], ["7", false]);
    assert.is(file.directories?.[0]?.path, folder);
  } finally {
    delete process.env[variable];
    await rm(folder, { recursive: true });
  }
});

test("a mistyped directory, key or port blocks a rollback", async () => {
  const folder = await mkdtemp(join(tmpdir(), "odradek-node-file-"));
  const path = join(folder, "server.properties");
  const facts = factsWith({ nodes: [nodeWith(1, { software: "odradek" })] });
  const draft = fileWith(1, { "log.dirs": folder });
  const blockersWith = async (correct: string, typo: string): Promise<string> => {
    assert.ok("sources" in draft);
    await writeFile(path, draft.sources.properties?.replace(correct, typo) ?? "");
    const files = [await readNodeFile(path, "kafka")];
    const { blockers } = migrationStatus({ ...facts, files }, "kafka");
    return [...new Set(blockers.map(({ code }) => code))].join();
  };
  try {
    const meta = `node.id=1\ncluster.id=${facts.snapshot.clusterId}`;
    await writeFile(join(folder, "meta.properties"), meta);
    assert.is(await blockersWith("", ""), "");
    assert.is(await blockersWith(folder, "/typo"), "wrong-directory");
    assert.is(await blockersWith("log.dirs", "log.dirz"), "wrong-directory");
    assert.is(await blockersWith("broker-1:9092", "127.0.0.1:abc"), "rejected-config");
  } finally {
    await rm(folder, { recursive: true });
  }
});

test("a certificate with which Odradek would not start blocks the migration", async () => {
  const folder = await mkdtemp(join(tmpdir(), "odradek-node-file-"));
  const path = join(folder, "server.properties");
  const testdata = (name: string): string =>
    join(import.meta.dirname, "../../../network/testdata/tls", name);
  const rejectionsWith = async (keystore: string, truststore: string): Promise<string> => {
    const draft = fileWith(1, {
      "listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT",
      "inter.broker.listener.name": "PLAINTEXT",
      "ssl.client.auth": "required",
      "ssl.keystore.location": testdata(keystore),
      "ssl.truststore.location": truststore && testdata(truststore),
    });
    assert.ok("sources" in draft);
    await writeFile(path, draft.sources.properties ?? "");
    const { blockers } = checkMigration(
      factsWith({ files: [await readNodeFile(path, "odradek")] }),
    );
    return blockers
      .flatMap(({ code, message }) => (code === "rejected-config" ? message : []))
      .join();
  };
  try {
    assert.is(await rejectionsWith("server.pem", "ca.pem"), "");
    assert.match(await rejectionsWith("server.pem", ""), /any public CA/);
    assert.match(await rejectionsWith("ca.pem", "ca.pem"), /it has no private key/);
    assert.match(await rejectionsWith("server.pem", "client.pem"), /does not trust its own/);
  } finally {
    await rm(folder, { recursive: true });
  }
});

test.run();
