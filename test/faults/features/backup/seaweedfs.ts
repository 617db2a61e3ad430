// Starts SeaweedFS on loopback ports, with one empty bucket in a temporary folder.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import * as sdk from "@aws-sdk/client-s3";
import { removeFolder, temporaryFolder } from "../../../harness/folders.ts";
import { BUCKET, CREDENTIALS, keysOf, REGION, s3Config } from "../../../harness/minio.ts";
import { freePort, LOOPBACK } from "../../../harness/ports.ts";
import { startCommand } from "../../../harness/processes.ts";
import { eventually } from "../../../harness/wait.ts";
import type { Store } from "../../../backup/bucket.ts";

const IDENTITY = {
  name: "odradek",
  credentials: [{ accessKey: CREDENTIALS.accessKeyId, secretKey: CREDENTIALS.secretAccessKey }],
  actions: ["Admin", "Read", "Write", "List"],
};

/** It runs the program that `WEED` names, or `weed` on `PATH`. */
export async function startSeaweedFs(): Promise<Store & AsyncDisposable> {
  // Nodes inherit this.
  process.env["AWS_EC2_METADATA_DISABLED"] = "true";
  await using stack = new AsyncDisposableStack();
  const [port, folder] = [await freePort(), await temporaryFolder("seaweedfs")];
  stack.defer(() => removeFolder(folder));
  await writeFile(join(folder, "s3.json"), JSON.stringify({ identities: [IDENTITY] }));
  const command = [process.env["WEED"] ?? "weed", "server", ...(await flagsFor(folder, port))];
  const server = await startCommand(command, { port, readyLine: /Start Seaweed S3 API Server/ });
  stack.defer(() => server.kill());
  const endpoint = `http://${LOOPBACK}:${port}`;
  const access = { endpoint, region: REGION, credentials: { ...CREDENTIALS } };
  const client = new sdk.S3Client({ ...access, forcePathStyle: true });
  stack.defer(() => client.destroy());
  await eventually(() => client.send(new sdk.CreateBucketCommand({ Bucket: BUCKET })));
  const resources = stack.move();
  return {
    config: s3Config(endpoint),
    keys: () => keysOf(client),
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}

async function flagsFor(folder: string, s3Port: number): Promise<string[]> {
  const flags = [
    `-dir=${folder}`,
    `-ip=${LOOPBACK}`,
    `-ip.bind=${LOOPBACK}`,
    "-master.telemetry=false",
    "-master.volumeSizeLimitMB=1024",
    "-volume.max=32",
    `-filer.localSocket=${join(folder, "filer.sock")}`,
    "-s3",
    `-s3.config=${join(folder, "s3.json")}`,
    `-s3.localSocket=${join(folder, "s3.sock")}`,
    `-s3.port=${s3Port}`,
    `-s3.port.grpc=${await freePort()}`,
    "-s3.port.iceberg=0",
  ];
  for (const name of ["master", "volume", "filer"]) {
    flags.push(`-${name}.port=${await freePort()}`, `-${name}.port.grpc=${await freePort()}`);
  }
  return flags;
}
