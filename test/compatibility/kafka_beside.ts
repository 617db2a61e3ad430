// The Apache Kafka that a run compares with, by the reference's script: one node or three, each
// broker and controller.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";

export interface KafkaBeside extends AsyncDisposable {
  /** Of the first node; the others follow it port by port. */
  readonly address: string;
  readonly folder: string;
}

export interface KafkaSettings {
  /** Of the first node. Default: a free one. */
  readonly port?: number;
  /** `key=value` each. */
  readonly settings: readonly string[];
  /** Whether it has the reference's listeners and users for logins, too. */
  readonly isSecure?: boolean;
  readonly nodes?: 1 | 3;
}

/** From the port of clients to that of controllers, as with a node of ours. */
const CONTROLLER_PORT_ABOVE = 10;
/** The same to the last of a node's listeners, with logins. */
const SECURE_PORT_ABOVE = 40;

export async function startKafka(
  peers: string,
  { settings, isSecure = false, nodes = 1, port: wanted }: KafkaSettings,
): Promise<KafkaBeside> {
  const directory = await temporaryFolder("kafka");
  const count = isSecure ? SECURE_PORT_ABOVE + nodes : nodes;
  const port = `${wanted ?? (await freePorts(count))}`;
  const kafka = (...args: readonly string[]): void => {
    const env = { KAFKA_HEAP_OPTS: "-Xms256m -Xmx512m", ...process.env };
    const { status, stderr } = spawnSync(join(peers, "kafka"), args, { encoding: "utf8", env });
    if (status !== 0) throw new Error(`kafka ${args.join(" ")}: ${stderr}`);
  };
  const secure = isSecure ? ["--secure"] : [];
  const shape = ["--nodes", `${nodes}`, "--port", port, ...secure];
  kafka("start", "--dir", directory, ...shape, "--set", ...settings);
  return {
    folder: directory,
    address: `127.0.0.1:${port}`,
    async [Symbol.asyncDispose]() {
      kafka("stop", "--dir", directory, "--wipe");
      await removeFolder(directory);
    },
  };
}

export function controllerOf(address: string): string {
  const [host, port] = address.split(":");
  return `${host}:${Number(port) + CONTROLLER_PORT_ABOVE}`;
}
