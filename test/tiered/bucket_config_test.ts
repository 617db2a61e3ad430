// Tests which store, credentials and secret the backup commands take from a file and variables.

import { writeFile } from "node:fs/promises";
import { openBucket } from "@odradek/cli/flags/bucket";
import { readBucketConfig } from "@odradek/cli/flags/bucket_config";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { readStore } from "@odradek/metadata/configs/node/object_store";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("--config of backup commands");

const STORE = "rsm.config.storage.";
const KEYS = {
  KAFKA_RSM_CONFIG_STORAGE_AWS_ACCESS_KEY_ID: "id",
  KAFKA_RSM_CONFIG_STORAGE_AWS_SECRET_ACCESS_KEY: "secret",
};
const BROKER = {
  ...KEYS,
  KAFKA_RSM_CONFIG_STORAGE_S3_BUCKET_NAME: "live",
  KAFKA_RSM_CONFIG_STORAGE_S3_ENDPOINT_URL: "http://live",
};

/** Returns the bucket, endpoint, kind of credentials and number of warnings. */
function storeOf(lines: readonly string[], variables: Record<string, string>): Promise<string> {
  return inTemporaryDirectory(async (folder) => {
    const terminal = new MemoryTerminal();
    Object.assign(terminal.environment, variables);
    await writeFile(`${folder}/file`, lines.join("\n"));
    const { keys, resolve } = await readBucketConfig(`${folder}/file`, terminal);
    const store = keys && readStore(await resolve(Object.values(keys)), keys);
    assert.ok(store?.kind === "s3");
    const [credentials] = Object.keys(store.credentials ?? {});
    return [store.bucket, store.endpoint, credentials, terminal.remarks.length].join();
  });
}

test("variables complete the file's store, unless they describe another", async () => {
  const [live, old] = [`${STORE}s3.bucket.name=live`, `${STORE}s3.bucket.name=old`];
  const file = `${STORE}aws.credentials.file=/keys`;
  const backup = { KAFKA_ODRADEK_BACKUP_STORAGE_S3_BUCKET_NAME: "backups" };
  for (const [lines, variables, expected] of [
    [[], BROKER, "live,http://live,accessKeyId,0"],
    [[], { ...BROKER, ...backup }, "backups,,,0"],
    [[live], BROKER, "live,http://live,accessKeyId,0"],
    [[old], KEYS, "old,,accessKeyId,0"],
    [[old, file], KEYS, "old,,file,0"],
    [[old], BROKER, "old,,,1"],
    [[old], { KAFKA_RSM_CONFIG_STORAGE_ROOT: "/remote", ...backup }, "old,,,1"],
    [[live, `${STORE}s3.endpoint.url=http://copy`], BROKER, "live,http://copy,,1"],
    [[live, file], BROKER, "live,,file,1"],
    [["odradek.backup.storage.s3.bucket.name=own"], BROKER, "own,,,0"],
  ] as const) {
    assert.is(await storeOf(lines, variables), expected);
  }
});

test("the file's secret wins, and a lost one fails only its use", () =>
  inTemporaryDirectory(async (folder) => {
    const [config, terminal] = [`${folder}/file`, new MemoryTerminal()];
    const lines = [
      `odradek.backup.storage.root=${folder}`,
      "odradek.backup.enable=true",
      "odradek.backup.secret=${env:SECRET}",
      "ssl.key.password=${env:UNSET}",
      "config.providers=env",
      "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider",
    ];
    await writeFile(config, lines.join("\n"));
    terminal.environment["KAFKA_ODRADEK_BACKUP_SECRET"] = "new";
    using lost = await openBucket({ config }, terminal);
    assert.is((await lost.objects.list("a/")).objects.length, 0);
    assert.throws(() => lost.secret, /odradek.backup.secret.*SECRET/);
    using without = await openBucket({ config, withoutSecrets: true }, terminal);
    assert.is(without.secret, undefined);
    terminal.environment["SECRET"] = "old";
    using found = await openBucket({ config }, terminal);
    assert.is(found.secret, "old");
  }));

test.run();
