// Locates the script that starts Apache Kafka and its tools.

import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** An optional folder beside the clone, with the scenario runner and a launcher of its own. */
export const PEER_SCRIPTS = fileURLToPath(new URL("../../../shared/peers", import.meta.url));

/** The folder of the launcher to use: this one if KAFKA_HOME is set, otherwise `fallback`. */
export function scriptsFor(fallback: string): string {
  return process.env["KAFKA_HOME"] ? fileURLToPath(new URL(".", import.meta.url)) : fallback;
}

export const KAFKA_SCRIPTS = scriptsFor(PEER_SCRIPTS);
export const KAFKA_LAUNCHER = join(KAFKA_SCRIPTS, "kafka");

export function missingKafka(launcher: string): string {
  return `Needs Apache Kafka: set KAFKA_HOME to a Kafka 4 distribution (${launcher} is missing)`;
}
