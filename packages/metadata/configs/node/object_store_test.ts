// The settings of the object store: defaults, mistakes and secrets.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { describeBroker } from "../describe.ts";
import { readNodeConfig } from "../node_config.ts";
import { redactConfigFile, redactVariable } from "../redaction/settings.ts";
import { backupStoreId, readBackupStore, readObjectStore } from "./object_store.ts";

const test = suite("readObjectStore");

const ENABLE = "remote.log.storage.system.enable=true";
const BUCKET = "rsm.config.storage.s3.bucket.name=b";
const KEY_ID = "rsm.config.storage.aws.access.key.id=hunter1";
const SECRET = "rsm.config.storage.aws.secret.access.key=hunter2";

const read = (...overrides: string[]) => readNodeConfig({ environment: {}, overrides }).node.config;

test("an endpoint implies path-style URLs, and instance metadata is opt-in", () => {
  const endpoint = "http://127.0.0.1:9000";
  const config = read(ENABLE, BUCKET, `rsm.config.storage.s3.endpoint.url=${endpoint}`);
  assert.equal(readObjectStore(config), {
    kind: "s3",
    keyPrefix: "",
    bucket: "b",
    region: "us-east-1",
    endpoint,
    isPathStyle: true,
    credentials: undefined,
    allowsInstanceMetadata: false,
    configPrefix: "rsm.config.storage.",
    ignoresEnvironmentEndpoint: false,
    proxyUrl: undefined,
    storageClass: undefined,
    encryption: undefined,
    kmsKeyId: undefined,
    callTimeoutMs: undefined,
    attemptTimeoutMs: undefined,
  });
});

test("backups need a store and a long secret, which no message shows", () => {
  const [backup, secret] = ["odradek.backup.enable=true", "odradek.backup.secret=hunter2"];
  assert.throws(() => read(backup), /set remote.log.storage.system.enable=true/);
  assert.throws(() => read(ENABLE, BUCKET, backup, secret), /^(?!.*hunter2).*at least 32 random/s);
  assert.ok(readObjectStore(read(ENABLE, BUCKET, backup, secret + "0".repeat(25))));
});

test("the keys of Aiven's plugin cause no warning, and a KMS key implies its type", () => {
  const overrides = [
    "aws.session.token=t",
    "aws.credentials.file=/keys",
    "s3.storage.class=GLACIER_IR",
    "s3.multipart.upload.part.size=26214400",
    "s3.api.call.timeout=9000",
    "s3.api.call.attempt.timeout=3000",
    "s3.sse.kms.key.id=k",
    "s3.proxy.url=http://user:a%2Fb@proxy:80",
  ].map((setting) => `rsm.config.storage.${setting}`);
  overrides.push(ENABLE, BUCKET);
  assert.equal(readNodeConfig({ environment: {}, overrides }).warnings, []);
  const [store, withKeys] = [[], [KEY_ID, SECRET]].map((more) =>
    readObjectStore(read(...overrides, ...more)),
  );
  assert.ok(store?.kind === "s3" && withKeys?.kind === "s3");
  assert.equal([store.credentials, store.encryption], [{ file: "/keys" }, "aws:kms"]);
  assert.equal([store.callTimeoutMs, store.attemptTimeoutMs], [9000, 3000]);
  const keys = { accessKeyId: "hunter1", secretAccessKey: "hunter2", sessionToken: "t" };
  assert.equal(withKeys.credentials, keys);
  assert.throws(() => read(...overrides, "rsm.config.storage.s3.sse.type=AES256"), /no KMS key/);
});

test("a backup bucket inherits only the key prefix, and no credentials reach two endpoints", () => {
  const shared = [ENABLE, BUCKET, "rsm.config.key.prefix=p/", "odradek.backup.enable=true"];
  shared.push(`odradek.backup.secret=${"0".repeat(32)}`);
  assert.equal([readBackupStore(read(...shared)), backupStoreId(read(...shared))], [undefined, ""]);
  assert.is(backupStoreId(read(...shared, "odradek.backup.storage.root=/b")), "folder:/b");
  const separate = [...shared, "odradek.backup.storage.s3.bucket.name=own"];
  assert.is(backupStoreId(read(...separate)), "s3:own");
  separate.push("rsm.config.storage.s3.endpoint.url=http://127.0.0.1:9000");
  assert.throws(() => read(...separate), /would be sent to two endpoints/);
  const store = readBackupStore(read(...separate, KEY_ID, SECRET));
  assert.ok(store?.kind === "s3");
  assert.equal([store.keyPrefix, store.endpoint, store.credentials], ["p/", undefined, undefined]);
  const own = readBackupStore(read(...separate, "odradek.backup.storage.aws.credentials.file=/k"));
  assert.ok(own?.kind === "s3" && own.ignoresEnvironmentEndpoint);
});

test("a mistake names its key, and prevents startup only if tiered storage is enabled", () => {
  const mistakes = [
    "rsm.config.storage.s3.bucket.name=",
    "rsm.config.storage.root=/remote",
    "rsm.config.storage.s3.endpoint.url=minio:9000",
    "rsm.config.storage.s3.endpoint.url=http://user:hunter2@127.0.0.1",
    "rsm.config.storage.s3.path.style.access.enabled=yes",
    "rsm.config.storage.backend.class=example.GcsStorage",
    "rsm.config.key.prefix=a/../b",
    "rsm.config.key.prefix=/a",
    "rsm.config.encryption.enabled=true",
    "remote.log.manager.task.interval.ms=0",
    "rsm.config.storage.s3.storage.class=DEEP_ARCHIVE",
    "rsm.config.storage.s3.sse.type=kms",
    "rsm.config.storage.s3.proxy.url=user:hunter2@proxy:3128",
    "rsm.config.storage.s3.proxy.url=http://user:hunter2%@proxy:3128",
    "rsm.config.storage.s3.proxy.url=http://user:1/hunter2@proxy:3128",
    "rsm.config.storage.s3.multipart.upload.part.size=1000",
    SECRET,
  ];
  for (const mistake of mistakes) {
    const [key = ""] = mistake.split("=");
    const isExpected = ({ message }: Error) => message.includes(key) && !message.includes("hunter");
    assert.throws(() => read(ENABLE, BUCKET, mistake), isExpected, mistake);
    assert.is(readObjectStore(read(BUCKET, mistake)), undefined);
  }
});

test("DescribeConfigs and reports hide the credentials", () => {
  const shown = [
    describeBroker(read(ENABLE, BUCKET, KEY_ID, SECRET)),
    redactConfigFile(`${KEY_ID}\n${SECRET}\n`),
    redactVariable("KAFKA_RSM_CONFIG_STORAGE_AWS_SECRET_ACCESS_KEY=hunter2"),
    redactVariable("KAFKA_ODRADEK_BACKUP_STORAGE_AWS_SECRET_ACCESS_KEY=hunter2"),
    redactVariable("KAFKA_RSM_CONFIG_STORAGE_S3_PROXY_URL=http://user:hunter2@proxy"),
    redactVariable("AWS_SECRET_ACCESS_KEY=hunter2"),
    redactVariable("AWS_SESSION_TOKEN=hunter2"),
  ];
  assert.not.match(JSON.stringify(shown), "hunter");
});

test.run();
