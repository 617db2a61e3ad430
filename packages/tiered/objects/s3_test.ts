// Tests the S3 driver and its credential chain against a mock on a loopback port.
// Runs in test:full.
// Runs in its own process.

import { hash, randomBytes } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { hasKind } from "../failure.ts";
import { rejection } from "../testing/objects_contract.ts";
import { fail, type Handler, keyIdOf, mock } from "../testing/s3_mock.ts";
import { getBytes } from "./objects.ts";
import { sdkEnvironment } from "./s3_client.ts";

const test = suite("S3Objects");

const BYTES = Buffer.from("abcdef");
const HOUR_MS = 3_600_000;
const CHAIN = { credentials: undefined };

test("a PUT is retried with identical bytes, and without optional checksums", async () => {
  const bodies: string[] = [];
  using s3 = await mock(({ rawHeaders }, response, body) => {
    if (/x-amz-checksum|aws-chunked/.test(rawHeaders.join())) fail(response, 400, "NotImplemented");
    else if (bodies.push(body) === 1) fail(response, 503, "SlowDown");
    else response.end();
  });
  await s3.put("a", BYTES);
  assert.equal(bodies, ["abcdef", "abcdef"]);
});

test("a bucket with Object Lock gets Content-MD5 after its first rejection", async () => {
  let rejected = 0;
  using s3 = await mock(({ method, headers }, response, body) => {
    if (method === "POST") return response.end("<Result><UploadId>1</UploadId></Result>");
    if (headers["content-md5"] === hash("md5", body, "base64")) return response.end();
    rejected++;
    const message = "Content-MD5 OR x-amz-checksum- HTTP header is required";
    return fail(response, 400, `InvalidRequest | ${message}`);
  });
  await s3.put("a", BYTES);
  await (await s3.beginUpload("b")).putPart({ index: 0, position: 0, bytes: BYTES });
  assert.is(rejected, 1);
});

test("a download resumes after a stalled and a short body", async () => {
  const starts: number[] = [];
  const handle: Handler = ({ headers }, response) => {
    const start = Number(/\d+/.exec(headers.range ?? "")?.[0]);
    response.writeHead(206, { "content-range": `bytes ${start}-5/6` });
    response.write(BYTES.subarray(start, start + 2));
    if (starts.push(start) > 1) response.end();
  };
  using s3 = await mock(handle, { stallMs: 1000 });
  assert.ok(BYTES.equals(await getBytes(s3, "a", { length: 6 })));
  assert.equal(starts, [0, 2, 4]);
});

test("downloads on a reused connection free their buffers at once", async () => {
  const bytes = randomBytes(4 * 2 ** 20);
  const sockets = new Set();
  using s3 = await mock(({ socket }, response) => {
    sockets.add(socket);
    response.end(bytes);
  });
  const target = new Uint8Array(bytes.length);
  for (let i = 0; i < 4; i++) {
    const before = process.memoryUsage().arrayBuffers;
    await s3.get("a", 0, target.fill(0));
    const garbage = process.memoryUsage().arrayBuffers - before;
    assert.ok(garbage < bytes.length / 4, `${garbage} bytes of garbage`);
    assert.ok(bytes.equals(target));
  }
  assert.is(sockets.size, 1);
});

test("a body that is longer than its range is a failure", async () => {
  using s3 = await mock((_, response) => {
    response.writeHead(206, { "content-range": "bytes 0-1/6" }).end(BYTES);
  });
  const error = await getBytes(s3, "a", { length: 2 }).catch(String);
  assert.match(`${error}`, 'Cannot read "a"');
});

test("a completion that fails inside a 200 response is a failure", async () => {
  using s3 = await mock(({ url }, response) => {
    if (url?.includes("uploadId")) fail(response, 200, "InternalError");
    else response.end("<Result><UploadId>1</UploadId></Result>");
  });
  assert.match((await rejection((await s3.beginUpload("a")).complete())).message, "InternalError");
});

test("a web server is neither an empty bucket nor a missing object", async () => {
  for (const status of [200, 404]) {
    using s3 = await mock((_, response) => response.writeHead(status).end("<html>Hello</html>"));
    for (const call of [() => s3.list("a/"), () => getBytes(s3, "a", { length: 3 })]) {
      assert.match((await rejection(call())).message, `endpoint.url="${s3.endpoint}"`);
    }
  }
});

test("errors name the setting, and no secret", async () => {
  for (const [status, code, expected] of [
    [403, "RequestTimeTooSkewed", "synchronize the clocks"],
    [301, "PermanentRedirect", "rsm.config.storage.s3.region"],
    [403, "AccessDenied", "s3:ListBucket"],
    [403, "AccessDenied | User: x is not authorized to perform: kms:Decrypt", "KMS key"],
    [400, "KMS.DisabledException", "KMS key"],
    [307, "TemporaryRedirect", "rsm.config.storage.s3.region"],
  ] as const) {
    using s3 = await mock((_, response) => fail(response, status, code));
    const { message } = await rejection(s3.put("a", BYTES));
    assert.ok(message.includes(expected) && !message.includes("hunter2"), message);
  }
});

test("errors of the backup store name its keys", async () => {
  const configPrefix = "odradek.backup.storage.";
  using s3 = await mock((_, response) => fail(response, 403, "AccessDenied"), { configPrefix });
  const { message } = await rejection(s3.put("a", BYTES));
  assert.match(message, `${configPrefix}s3.bucket.name="bucket"`);
  assert.not.match(message, "rsm.config");
});

test("only requests that create an object have its storage class and encryption", async () => {
  const seen: string[] = [];
  const names = [
    "storage-class",
    "server-side-encryption",
    "server-side-encryption-aws-kms-key-id",
  ];
  const handle: Handler = ({ method, headers }, response) => {
    seen.push(names.flatMap((name) => headers[`x-amz-${name}`] ?? []).join());
    response.end(method === "POST" ? "<Result><UploadId>1</UploadId></Result>" : "");
  };
  using s3 = await mock(handle, { storageClass: "COLD", encryption: "aws:kms", kmsKeyId: "k" });
  await s3.put("a", BYTES);
  const upload = await s3.beginUpload("b");
  await upload.putPart({ index: 0, position: 0, bytes: BYTES });
  await upload.complete();
  assert.equal(seen, ["COLD,aws:kms,k", "COLD,aws:kms,k", "", ""]);
});

test("an archived object is missing, and listed as archived unless it is restored", async () => {
  let listsRestores = true;
  using s3 = await mock(({ url, headers }, response) => {
    if (!url?.includes("list-type")) return fail(response, 403, "InvalidObjectState");
    const wantsStatus = "x-amz-optional-object-attributes" in headers;
    if (wantsStatus && !listsRestores) return fail(response, 501, "NotImplemented");
    const date = "<RestoreExpiryDate>2030-01-01T00:00:00Z</RestoreExpiryDate>";
    const entries = ["GLACIER_IR", "GLACIER", "DEEP_ARCHIVE"].map((name, i) => {
      const status = wantsStatus && i === 2 ? `<RestoreStatus>${date}</RestoreStatus>` : "";
      return `<Contents><Key>a/${i}</Key><StorageClass>${name}</StorageClass>${status}</Contents>`;
    });
    return response.end(`<Result><IsTruncated>false</IsTruncated>${entries.join("")}</Result>`);
  });
  const archived = async () => (await s3.list("a/")).objects.map(({ isArchived }) => isArchived);
  assert.equal(await archived(), [undefined, true, undefined]);
  listsRestores = false;
  assert.equal(await archived(), [undefined, true, true]);
  const error = await rejection(getBytes(s3, "a/1", { length: 1 }));
  assert.ok(hasKind(error, "missing"));
  assert.match(error.message, "is archived; restore it");
});

test("instance metadata is opt-in, and the error without credentials says so", async () => {
  const disabled = { AWS_EC2_METADATA_DISABLED: "true" };
  assert.equal(sdkEnvironment({ allowsInstanceMetadata: false }), disabled);
  assert.equal(sdkEnvironment({ allowsInstanceMetadata: true }), {});
  let requests = 0;
  using s3 = await mock((_, response) => response.end(String(requests++)), CHAIN);
  const { message } = await rejection(s3.list("a/"));
  assert.match(message, "odradek.tiered.instance.metadata.enable=true");
  assert.is(requests, 0);
});

test("container credentials are renewed when the store rejects them as expired", async () => {
  let issued = 0;
  using s3 = await mock((request, response) => {
    if (keyIdOf(request) === "key1") return fail(response, 400, "ExpiredToken");
    if (request.url !== "/credentials") return response.end();
    const Expiration = new Date(Date.now() + HOUR_MS);
    const keys = { AccessKeyId: `key${++issued}`, SecretAccessKey: "s", Token: "t" };
    return response.end(JSON.stringify({ ...keys, Expiration }));
  }, CHAIN);
  process.env["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = `${s3.endpoint}/credentials`;
  await s3.put("a", BYTES);
  assert.is(issued, 2);
});

test("Cube 11622: web identity credentials are renewed with the rotated token", async () => {
  const used: unknown[] = [];
  using s3 = await mock((request, response, body) => {
    const token = new URLSearchParams(body).get("WebIdentityToken");
    response.sendDate = false;
    if (token === null) used.push(keyIdOf(request));
    response.end(token === null ? "" : assumedRole(token));
  }, CHAIN);
  await inTemporaryDirectory(async (folder) => {
    const [file, { now }] = [join(folder, "token"), Date];
    process.env["AWS_WEB_IDENTITY_TOKEN_FILE"] = file;
    process.env["AWS_ROLE_ARN"] = "arn:aws:iam::000000000000:role/test";
    await writeFile(file, "first");
    await s3.put("a", BYTES);
    await writeFile(file, "second");
    await s3.put("a", BYTES);
    Date.now = () => now() + HOUR_MS;
    await s3.put("a", BYTES).finally(() => (Date.now = now));
  });
  assert.equal(used, ["first", "first", "second"]);
});

function assumedRole(keyId: string): string {
  return `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
    <AccessKeyId>${keyId}</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
    <SessionToken>t</SessionToken>
    <Expiration>${new Date(Date.now() + HOUR_MS).toISOString()}</Expiration>
  </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`;
}

test.run();
