// Tests S3 over TLS, against MinIO with a private CA.
// Runs in test:full, for about 15 s.
// Runs in its own process.

import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { createServer } from "node:https";
import { setDefaultCACertificates } from "node:tls";
import { seededRandom } from "@odradek/base";
import { requiring } from "@odradek/base/testing/requirements";
import { issue } from "@odradek/cli/certificates/issue";
import { Consumer, connect, unwrap } from "@odradek/client";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { getBytes } from "@odradek/tiered/objects/objects";
import { S3Objects } from "@odradek/tiered/objects/s3";
import { rejection } from "@odradek/tiered/testing/objects_contract";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../harness/cluster.ts";
import { type Minio, minioBinary, startMinio } from "../harness/minio.ts";
import { freePort, LOOPBACK } from "../harness/ports.ts";
import { until } from "../harness/wait.ts";

const tests = suite("S3 over TLS");
const test = requiring(tests, minioBinary() !== undefined, "MinIO");

const validity = { nowMs: Date.now(), untilMs: Date.now() + 3_600_000 };
const ca = await issue({ kind: "ca", name: "ca", ...validity });
const own = await issue({ kind: "node", name: "minio", hosts: [LOOPBACK], ...validity }, ca);

let started: Promise<Minio> | undefined;
const server = (): Promise<Minio> => (started ??= startMinio({ ...own, ca: ca.certificate }));

tests.after(async () => await (await started)?.[Symbol.asyncDispose]());

test("an unknown CA is rejected with the remedy", async () => {
  const objects = new S3Objects((await server()).options);
  const { message } = await rejection(objects.list("a/")).finally(() => objects.close());
  assert.match(message, "NODE_EXTRA_CA_CERTS");
});

test("concurrent downloads on reused connections return the stored bytes", async () => {
  setDefaultCACertificates([ca.certificate]);
  const objects = new S3Objects((await server()).options);
  const [bytes, random] = [randomBytes(2 ** 23), seededRandom(1)];
  await objects.put("a/b", bytes);
  const read = async (): Promise<void> => {
    for (let i = 0; i < 20; i++) {
      // Lengths around powers of two fill TLS records and Node's buffers exactly, or almost.
      const length = 2 ** (1 + random.below(22)) + random.below(3) - 1;
      const position = random.below(bytes.length - length);
      const found = await getBytes(objects, "a/b", { position, length });
      assert.ok(bytes.subarray(position, position + length).equals(found));
      if (i % 5 === 0) assert.is((await objects.list("a/")).objects.length, 1);
    }
  };
  await Promise.all(Array.from({ length: 16 }, read)).finally(() => objects.close());
});

test("downloads free their buffers, and resume after a stall and a disconnect", async () => {
  setDefaultCACertificates([ca.certificate]);
  const [bytes, port] = [randomBytes(2 ** 22), await freePort()];
  let requests = 0;
  await using mock = createServer({ cert: own.certificate, key: own.key }, (request, response) => {
    const start = Number(/\d+/.exec(request.headers.range ?? "")?.[0]);
    response.writeHead(206, { "content-range": `bytes ${start}-${bytes.length - 1}/*` });
    const part = bytes.subarray(start, start + 300_000);
    if (++requests === 1) response.write(part);
    else if (requests === 2) response.write(part, () => response.destroy());
    else response.end(bytes.subarray(start));
  });
  await once(mock.listen(port, LOOPBACK), "listening");
  const endpoint = `https://${LOOPBACK}:${port}`;
  const objects = new S3Objects({ ...(await server()).options, endpoint, stallMs: 2000 });
  const target = new Uint8Array(bytes.length);
  for (let i = 0; i < 4; i++) {
    const before = process.memoryUsage().arrayBuffers;
    await objects.get("a", 0, target.fill(0));
    const garbage = process.memoryUsage().arrayBuffers - before;
    assert.ok(garbage < bytes.length / 4, `${garbage} bytes of garbage`);
    assert.ok(bytes.equals(target));
  }
  objects.close();
  assert.is(requests, 6);
});

test("a broker with NODE_EXTRA_CA_CERTS uploads in parts, and serves the same bytes", () =>
  inTemporaryDirectory(async (folder) => {
    await writeFile(`${folder}/ca.pem`, ca.certificate);
    process.env["NODE_EXTRA_CA_CERTS"] = `${folder}/ca.pem`;
    const config = [...(await server()).config, "remote.log.manager.task.interval.ms=100"];
    await using nodes = await startCluster({ nodes: 1, config });
    await using cluster = connect(nodes.addresses);
    const configs = { "remote.storage.enable": "true", "local.retention.ms": "1000" };
    (await cluster.admin.createTopics([{ name: "t", partitions: 1, configs }])).forEach(unwrap);
    const [at, producer] = [{ topic: "t", partition: 0 }, cluster.producer()];
    const values = Array.from({ length: 40 }, () => randomBytes(500_000));
    for (const value of values) await producer.send({ ...at, value });
    const query = { ...at, timestamp: -4 };
    await until(async () => {
      return unwrap((await cluster.admin.listOffsets([query])).get(query)).offset === values.length;
    });
    const read = async (offset: number): Promise<void> => {
      const records = new Consumer(cluster).consume({ ...at, offset, until: "end" });
      const found = await Array.fromAsync(records, ({ value }) => Buffer.from(value ?? []));
      assert.ok(Buffer.concat(found).equals(Buffer.concat(values.slice(offset))));
    };
    await Promise.all([0, 10, 20, 30].map(read));
    assert.not.match(nodes.logOf(1), /Tiered storage (has )?failed/);
  }));

tests.run();
