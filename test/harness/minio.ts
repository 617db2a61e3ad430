// Starts MinIO on a loopback port, with one empty bucket in a temporary folder.

import { once } from "node:events";
import { existsSync, statSync } from "node:fs";
import { mkdir, readdir, writeFile } from "node:fs/promises";
import * as http from "node:http";
import * as https from "node:https";
import { delimiter, join } from "node:path";
import type { S3Client } from "@aws-sdk/client-s3";
import type { S3Options } from "@odradek/tiered/objects/s3";
import { removeFolder, temporaryFolder } from "./folders.ts";
import { freePort, LOOPBACK } from "./ports.ts";
import { type NodeProcess, startCommand } from "./processes.ts";
import { eventually } from "./wait.ts";

export interface Minio extends AsyncDisposable {
  readonly port: number;
  readonly folder: string;
  readonly options: S3Options;
  /** The `key=value` lines that enable tiered storage on this bucket. */
  readonly config: readonly string[];
  keys(): Promise<string[]>;
  /** The unfinished multipart uploads, as files: MinIO's own listing forgets them at a restart. */
  uploads(): Promise<string[]>;
  /** Kills the server, and keeps its data and port. */
  stop(): Promise<void>;
  start(): Promise<void>;
}

export const BUCKET = "odradek";
export const REGION = "us-east-1";
export const CREDENTIALS = { accessKeyId: "odradek", secretAccessKey: "odradek-secret" };
const ENVIRONMENT = {
  MINIO_ROOT_USER: CREDENTIALS.accessKeyId,
  MINIO_ROOT_PASSWORD: CREDENTIALS.secretAccessKey,
  MINIO_SITE_REGION: REGION,
  MINIO_UPDATE: "off",
  MINIO_BROWSER: "off",
  MINIO_CALLHOME_ENABLE: "off",
};

/** The program that `MINIO` names, or `minio` on `PATH`. */
export function minioBinary(): string | undefined {
  const { MINIO, PATH = "" } = process.env;
  const paths = MINIO ? [MINIO] : PATH.split(delimiter).map((folder) => join(folder, "minio"));
  return paths.find((path) => existsSync(path));
}

/** As `Minio.config`, for any endpoint. */
export function s3Config(endpoint: string): string[] {
  return [
    "remote.log.storage.system.enable=true",
    `rsm.config.storage.s3.bucket.name=${BUCKET}`,
    `rsm.config.storage.s3.region=${REGION}`,
    `rsm.config.storage.s3.endpoint.url=${endpoint}`,
    `rsm.config.storage.aws.access.key.id=${CREDENTIALS.accessKeyId}`,
    `rsm.config.storage.aws.secret.access.key=${CREDENTIALS.secretAccessKey}`,
  ];
}

export async function keysOf(client: S3Client): Promise<string[]> {
  const { paginateListObjectsV2 } = await import("@aws-sdk/client-s3");
  const pages = await Array.fromAsync(paginateListObjectsV2({ client }, { Bucket: BUCKET }));
  return pages.flatMap(({ Contents = [] }) => Contents.map(({ Key = "" }) => Key));
}

/** PEM strings. */
export interface MinioTls {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
}

interface ServerOptions {
  readonly folder: string;
  readonly port: number;
  readonly tls: MinioTls | undefined;
  readonly environment: NodeJS.ProcessEnv;
}

export async function startMinio(
  tls?: MinioTls,
  environment: NodeJS.ProcessEnv = {},
): Promise<Minio> {
  const binary = minioBinary();
  if (binary === undefined) throw new Error("MinIO is missing: put minio on PATH, or set MINIO");
  // Nodes inherit this.
  process.env["AWS_EC2_METADATA_DISABLED"] = "true";
  const [port, folder] = [await freePort(), await temporaryFolder("minio")];
  const access = {
    endpoint: `${tls ? "https" : "http"}://${LOOPBACK}:${port}`,
    region: REGION,
    credentials: CREDENTIALS,
  };
  const serverOptions = { folder, port, tls, environment };
  let server = await startServer(binary, serverOptions);
  const sdk = await import("@aws-sdk/client-s3");
  const client = new sdk.S3Client({
    ...structuredClone(access),
    forcePathStyle: true,
    requestHandler: { httpsAgent: { ca: tls?.ca } },
  });
  await eventually(() => client.send(new sdk.CreateBucketCommand({ Bucket: BUCKET })));
  return {
    port,
    folder,
    options: { ...access, bucket: BUCKET, isPathStyle: true, allowsInstanceMetadata: false },
    config: s3Config(access.endpoint),
    keys: () => keysOf(client),
    uploads: async () => {
      const root = join(folder, "data/.minio.sys/multipart");
      const paths = await readdir(root, { recursive: true });
      // A kill can leave this file empty. MinIO has then issued no upload id, and ignores aborts.
      const isWritten = (path: string) =>
        statSync(join(root, path), { throwIfNoEntry: false })?.size;
      return paths.filter((path) => path.endsWith("xl.meta") && isWritten(path));
    },
    stop: () => server.kill(),
    start: async () => void (server = await startServer(binary, serverOptions)),
    [Symbol.asyncDispose]: async () => {
      client.destroy();
      await server.kill();
      await removeFolder(folder);
    },
  };
}

async function startServer(
  binary: string,
  { folder, port, tls, environment }: ServerOptions,
): Promise<NodeProcess> {
  if (tls !== undefined) {
    await mkdir(join(folder, "certs"), { recursive: true });
    await writeFile(join(folder, "certs/public.crt"), tls.certificate);
    await writeFile(join(folder, "certs/private.key"), tls.key);
  }
  const address = `${LOOPBACK}:${port}`;
  const flags = ["--address", address, "--certs-dir", join(folder, "certs")];
  const command = [binary, "server", join(folder, "data"), ...flags];
  const server = await startCommand(command, {
    port,
    environment: { ...ENVIRONMENT, ...environment },
    readyLine: /API: /,
  });
  await eventually(async () => {
    const target = { host: LOOPBACK, port, path: "/minio/health/cluster", ca: tls?.ca };
    const [response] = await once((tls ? https : http).get(target), "response");
    if (response.resume().statusCode !== 200)
      throw new Error(`MinIO is not ready: ${server.output()}`);
  });
  return server;
}
