// Tests the S3 driver against MinIO: the contract of all drivers, and each wrong setting.
// Runs in test:full.

import { requiring } from "@odradek/base/testing/requirements";
import { S3Objects, type S3Options } from "@odradek/tiered/objects/s3";
import { OBJECTS_CONTRACT, rejection } from "@odradek/tiered/testing/objects_contract";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Minio, minioBinary, startMinio } from "../harness/minio.ts";

const tests = suite("S3Objects with MinIO");
const test = requiring(tests, minioBinary() !== undefined, "MinIO");

let started: Promise<Minio> | undefined;
const server = (): Promise<Minio> => (started ??= startMinio());

tests.after(async () => await (await started)?.[Symbol.asyncDispose]());

for (const [name, check] of Object.entries(OBJECTS_CONTRACT)) {
  test(`S3Objects ${name}`, async () => {
    const minio = await server();
    const objects = new S3Objects({ ...minio.options, pageKeys: 2 });
    const unfinishedUploads = async () => (await minio.uploads()).length;
    const driver = { objects, partBytes: 5 * 2 ** 20, unfinishedUploads };
    await check(driver).finally(() => objects.close());
  });
}

test("each wrong setting is named", async () => {
  const minio = await server();
  const assertNames = async (setting: string, wrong: Partial<S3Options>): Promise<void> => {
    const objects = new S3Objects({ ...minio.options, ...wrong });
    const { message } = await rejection(objects.list("a/")).finally(() => objects.close());
    assert.ok(message.includes(`rsm.config.storage.${setting}`), message);
  };
  const credentials = { accessKeyId: "odradek", secretAccessKey: "mistyped" };
  await assertNames("aws.secret.access.key", { credentials });
  await assertNames("aws.access.key.id", { credentials: { ...credentials, accessKeyId: "other" } });
  await assertNames("s3.bucket.name", { bucket: "other" });
  await assertNames("s3.region", { region: "eu-west-1" });
  const endpoint = `${minio.options.endpoint}/${minio.options.bucket}`;
  await assertNames(`s3.endpoint.url="${endpoint}"`, { endpoint });
  await minio.stop();
  await assertNames("s3.endpoint.url", {});
});

tests.run();
