// The software that formats a cluster and runs it first: Kafka, or another checkout of Odradek.

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import type { Software } from "@odradek/operations/migrate/nodes";
import { runCommand } from "../harness/run_command.ts";
import { unusable } from "../harness/command_line.ts";
import { QUICK_JAVA } from "../exactly_once/committed_reader.ts";
import { type NodeProcess, startCommand } from "../harness/processes.ts";
import { KAFKA_LAUNCHER, missingKafka } from "../kafka/launcher.ts";

export interface Origin {
  /** The name in the script's output. */
  readonly name: string;
  /** What `odradek migrate status` must report for its nodes. */
  readonly software: Software;
  /** Takes the arguments of `kafka-storage.sh format`. */
  format(args: readonly string[]): Promise<unknown>;
  /** Resolves when the node serves requests. */
  start(file: string, port: number): Promise<NodeProcess>;
}

const LOG4J2 = fileURLToPath(new URL("../harness/log4j2.properties", import.meta.url));
const JAVA = [
  ...QUICK_JAVA,
  "-Xmx384M",
  "-Dlevel=info",
  `-Dlog4j2.configurationFile=${LOG4J2}`,
  // Kafka 3 uses log4j 1.
  `-Dlog4j.configuration=${new URL("../harness/log4j.properties", import.meta.url)}`,
];

/** The class path of the Kafka in `KAFKA_HOME`. */
export async function kafkaClasses(): Promise<string> {
  if (!existsSync(KAFKA_LAUNCHER)) throw new Error(missingKafka(KAFKA_LAUNCHER));
  return (await runCommand(KAFKA_LAUNCHER, ["classpath"])).trim();
}

/** Resolves when the output of a Java class matches `readyLine`. */
export function startJava(
  classes: string,
  args: readonly string[],
  { port, readyLine }: { readonly port: number; readonly readyLine: RegExp },
): Promise<NodeProcess> {
  const command = ["java", ...JAVA, "-cp", classes, ...args];
  return startCommand(command, { port, environment: {}, readyLine, readyMsMax: 300_000 });
}

export function kafkaOrigin(classes: string): Origin {
  const readyLine = /Kafka Server started|\[KafkaServer id=\d+\] started/;
  const storage = [...JAVA, "-cp", classes, "kafka.tools.StorageTool"];
  return {
    name: "Kafka",
    software: "kafka",
    format: (args) => runCommand("java", [...storage, "format", ...args]),
    start: (file, port) => startJava(classes, ["kafka.Kafka", file], { port, readyLine }),
  };
}

export function checkoutOrigin(checkout: string): Origin {
  if (!existsSync(resolve(checkout, "node_modules/@odradek/cli"))) {
    throw unusable(`Invalid --from "${checkout}": expected a checkout in which npm ci has run`);
  }
  const launcher = resolve(checkout, "packages/cli/launcher/odradek.mjs");
  return {
    name: "the older Odradek",
    software: "odradek",
    format: (args) => runCommand(process.execPath, [launcher, "storage", "format", ...args]),
    start: (file, port) =>
      startCommand([process.execPath, launcher, "start", file], { port, environment: {} }),
  };
}
