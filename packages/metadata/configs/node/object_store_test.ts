// The settings of the object store: defaults, mistakes and secrets.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { describeBroker } from "../describe.ts";
import { readNodeConfig } from "../node_config.ts";
import { redactConfigFile, redactVariable } from "../redaction/settings.ts";
import { readObjectStore } from "./object_store.ts";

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
  });
});

test("backups need a store and a long secret, which no message shows", () => {
  const [backup, secret] = ["odradek.backup.enable=true", "odradek.backup.secret=hunter2"];
  assert.throws(() => read(backup), /set remote.log.storage.system.enable=true/);
  assert.throws(() => read(ENABLE, BUCKET, backup, secret), /^(?!.*hunter2).*at least 32 random/s);
  assert.ok(readObjectStore(read(ENABLE, BUCKET, backup, secret + "0".repeat(25))));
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
    redactVariable("AWS_SECRET_ACCESS_KEY=hunter2"),
    redactVariable("AWS_SESSION_TOKEN=hunter2"),
  ];
  assert.not.match(JSON.stringify(shown), "hunter");
});

test.run();
