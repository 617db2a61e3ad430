// What a node can run: this checkout, Apache Kafka, or another checkout of Odradek.

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { unusable } from "./command_line.ts";
import { javaLogging, kafkaClasses, quickJava } from "./java/kafka.ts";
import { ODRADEK_COMMAND } from "./processes.ts";

export interface Software {
  readonly name: string;
  readonly kind: "odradek" | "kafka";
  /** Matches the output of a node that serves requests. Default: Odradek's line. */
  readonly readyLine?: RegExp;
  /** The command that takes a server.properties file. */
  server(): Promise<readonly string[]>;
  /** The equivalent of `kafka-storage`. Without it, nodes format themselves. */
  storage?(): Promise<readonly string[]>;
}

export const ODRADEK: Software = {
  name: "Odradek",
  kind: "odradek",
  server: async () => [...ODRADEK_COMMAND, "start"],
};

export const KAFKA: Software = kafkaWith({});

/** Kafka with another class path, for plugins, or other JVM options, for benchmarks. */
export function kafkaWith(options: { classes?: string; jvm?: readonly string[] }): Software {
  const java = async (main: string, jvm?: readonly string[]): Promise<string[]> => {
    const classes = options.classes ?? (await kafkaClasses());
    return ["java", ...(jvm ?? quickJava(classes)), ...javaLogging("info"), "-cp", classes, main];
  };
  return {
    name: "Kafka",
    kind: "kafka",
    readyLine: /Kafka Server started|\[KafkaServer id=\d+\] started/,
    server: () => java("kafka.Kafka", options.jvm),
    storage: () => java("kafka.tools.StorageTool"),
  };
}

export function checkout(folder: string): Software {
  if (!existsSync(resolve(folder, "node_modules/@odradek/cli"))) {
    throw unusable(`Invalid checkout "${folder}": expected a clone in which npm ci has run`);
  }
  const odradek = [process.execPath, resolve(folder, "packages/cli/launcher/odradek.mjs")];
  return {
    name: "the older Odradek",
    kind: "odradek",
    server: async () => [...odradek, "start"],
    storage: async () => [...odradek, "storage"],
  };
}

/** Parses the value of a flag such as `--of`. */
export function softwareOf(flag = "ours"): Software {
  if (flag === "ours" || flag === "kafka") return flag === "ours" ? ODRADEK : KAFKA;
  throw unusable(`Invalid broker "${flag}": expected ours or kafka`);
}
