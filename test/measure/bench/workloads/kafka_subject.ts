// Starts the Kafka in KAFKA_HOME for the duration of a bench run.

import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { freePorts, removeFolder, temporaryFolder } from "../../../harness/processes.ts";
import { KAFKA_LAUNCHER } from "../../../kafka/launcher.ts";
import { besideSubject, DELETE_MS, type Subject } from "../subjects.ts";

/** The heap size and collector settings with which Kafka's start script runs a broker. */
const JVM_OPTIONS =
  "-Xms1G -Xmx1G -XX:+UseG1GC -XX:MaxGCPauseMillis=20 " +
  "-XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent";

export async function kafkaSubject(nodes: number): Promise<Subject> {
  const folder = await temporaryFolder("bench-kafka");
  const env = { KAFKA_HEAP_OPTS: JVM_OPTIONS, ...process.env };
  const launcher = (verb: string, ...args: string[]): Promise<unknown> =>
    promisify(execFile)(KAFKA_LAUNCHER, [verb, "--dir", folder, ...args], { env });
  const end = async (): Promise<void> => {
    await launcher("stop", "--kill");
    await removeFolder(folder);
  };
  try {
    const port = await freePorts(nodes);
    const settings = ["--set", `log.segment.delete.delay.ms=${DELETE_MS}`];
    await launcher("start", "--nodes", `${nodes}`, "--port", `${port}`, ...settings);
    const pids = (await readFile(join(folder, "pids"), "utf8")).trim().split("\n").map(Number);
    const hostPorts = pids.map((_, i) => `127.0.0.1:${port + i}`).join(",");
    return { ...besideSubject({ hostPorts, pids, tls: undefined }), name: "Kafka", folder, end };
  } catch (error) {
    // The first error says why; stopping fails too if the jars are missing.
    await end().catch(() => removeFolder(folder));
    throw error;
  }
}
