// The broker plugins in `programs/`, with which Kafka enables tiered storage and a topic policy.

import { fileURLToPath } from "node:url";
import { compileJava } from "../harness/java/kafka.ts";

const SOURCE = fileURLToPath(new URL("programs/Plugins.java", import.meta.url));

/** Broker configs for a cluster of two or more brokers. */
export const TIERED_STORAGE: readonly string[] = [
  "remote.log.storage.system.enable=true",
  "remote.log.storage.manager.class.name=Plugins$Storage",
  "remote.log.metadata.manager.listener.name=PLAINTEXT",
  "rlmm.config.remote.log.metadata.topic.num.partitions=1",
  "rlmm.config.remote.log.metadata.topic.replication.factor=2",
];

/** Returns Kafka's class path with the plugins. */
export async function compilePlugins(classes: string, folder: string): Promise<string> {
  await compileJava([SOURCE], classes, folder);
  return `${classes}:${folder}`;
}
