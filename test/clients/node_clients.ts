// Client libraries of Node.

import { cp, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Client, GroupsOnlyClient } from "./client.ts";
import { GROUP_FEATURES } from "./groups/scenarios.ts";
import { runCommand } from "../harness/run_command.ts";
import { BY_TOKEN } from "./security.ts";

export interface NodeClient extends Client {
  /** Of this repository: its suites run it. */
  readonly isDependency: boolean;
}

const programs = fileURLToPath(new URL("programs", import.meta.url));

export const nodeClients: readonly NodeClient[] = [
  {
    ...nodeClient("kafkajs", "kafkajs@2.2.4", "kafkajs.mjs"),
    transactions: { command: programCommand("kafkajs_transactions.mjs") },
    codecs: ["none", "gzip"],
    logins: [BY_TOKEN],
    isDependency: true,
  },
  {
    ...nodeClient("@platformatic/kafka", "@platformatic/kafka@2.12.1", "platformatic_kafka.mjs"),
    transactions: {
      command: programCommand("platformatic_kafka_transactions.mjs"),
      // Version 2.12 hides only the last of those that a fetch brings of a producer.
      showsAborted: true,
    },
    groups: {
      command: programCommand("platformatic_kafka_member.mjs"),
      lacksCallbacks: GROUP_FEATURES,
      // From dist/clients/consumer/consumer.js and dist/clients/producer/producer.js.
      lacks: {
        static: "it leaves with epoch -1, which releases the partitions",
        patterns: "it subscribes by name only",
        transactions: "it sends the classic generation instead of the member epoch",
      },
    },
    codecs: ["none", "gzip", "snappy", "lz4", "zstd"],
    isDependency: true,
  },
  {
    ...nodeClient("node-rdkafka", "node-rdkafka@3.6.1", "node_rdkafka.mjs"),
    codecs: ["none", "gzip", "snappy", "lz4", "zstd"],
    isDependency: false,
    // Its native part is built for the Node that installs it.
    command: (folder) => ["node", join(folder, "programs", "node_rdkafka.mjs")],
  },
];

export const ownClient: GroupsOnlyClient = {
  name: "@odradek/client",
  install: async () => "(this clone)",
  groups: {
    command: () => [process.execPath, ...process.execArgv, join(programs, "odradek_member.ts")],
    matchesPatterns: true,
  },
  share: {
    command: () => [
      process.execPath,
      ...process.execArgv,
      join(programs, "..", "share", "odradek_worker.ts"),
    ],
  },
};

function programCommand(program: string): (folder: string) => readonly string[] {
  return (folder) => [process.execPath, join(folder, "programs", program)];
}

function nodeClient(name: string, wanted: string, program: string) {
  return {
    name,
    mayRepeat: false,
    command: programCommand(program),
    async install(folder: string): Promise<string> {
      await writeFile(join(folder, "package.json"), `{"private":true,"type":"module"}`);
      // From here, a program finds the libraries that are installed in the folder.
      await cp(programs, join(folder, "programs"), { recursive: true });
      const flags = ["--no-audit", "--no-fund", "--ignore-scripts=false"];
      // Native parts take the librdkafka that is installed (Debian: librdkafka-dev).
      const env = { BUILD_LIBRDKAFKA: "0" };
      await runCommand("npm", ["install", "--prefix", folder, ...flags, wanted], { env });
      const manifest = join(folder, "node_modules", ...name.split("/"), "package.json");
      const { version } = JSON.parse(await readFile(manifest, "utf8")) as { version: string };
      return version;
    },
  };
}
