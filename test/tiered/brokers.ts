// Cluster options for tiered storage in a folder: Odradek's, and Kafka's with two plugins.

import { mkdirSync } from "node:fs";
import { kafkaClasses, kafkaVersion, releaseClasses } from "../harness/java/kafka.ts";
import { mavenClasses } from "../harness/java/maven.ts";
import type { ClusterOptions } from "../harness/layout.ts";
import { kafkaWith } from "../harness/software.ts";

type Tiering = Pick<ClusterOptions, "software" | "configOf">;

/** Uploads and deletions follow within a fraction of a second, instead of minutes. */
export const PROMPT_TIERING: readonly string[] = [
  "remote.log.storage.system.enable=true",
  "remote.log.manager.task.interval.ms=200",
  "log.retention.check.interval.ms=200",
  "log.initial.task.delay.ms=200",
];

const KAFKA_METADATA = [
  "remote.log.metadata.manager.listener.name=PLAINTEXT",
  ...["replication.factor", "min.isr", "num.partitions"].map(
    (key) => `rlmm.config.remote.log.metadata.topic.${key}=1`,
  ),
];
const PLUGIN = "remote.log.storage.manager.class";
const AIVEN = "io.aiven.kafka.tieredstorage";

/** One node of Odradek. */
export const FOLDER_TIERING: Tiering = inFolder("rsm.config.storage.root", []);

/** One node of Kafka, with the LocalTieredStorage of its own tests. */
export async function kafkaTestTiering(): Promise<Tiering> {
  const fixtures = `org.apache.kafka:kafka-storage:${await kafkaVersion()}:test-fixtures`;
  return {
    software: kafkaWith({ classes: `${await kafkaClasses()}:${await mavenClasses([fixtures])}` }),
    ...inFolder("rsm.config.dir", [
      ...KAFKA_METADATA,
      `${PLUGIN}.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage`,
    ]),
  };
}

/** Aiven's plugin 1.0.0 uploads nothing on Kafka 4.4. */
export const AIVEN_KAFKA_VERSION = "4.3.1";

/** One node of Kafka with Aiven's plugin. */
export async function aivenTiering(jvm: readonly string[]): Promise<Tiering> {
  const artifacts = ["core", "storage-filesystem"].map(
    (part) => `io.aiven:tiered-storage-for-apache-kafka-${part}:1.0.0`,
  );
  return {
    software: kafkaWith({ classes: await releaseClasses(AIVEN_KAFKA_VERSION), jvm }),
    ...inFolder("rsm.config.storage.root", [
      ...KAFKA_METADATA,
      `rsm.config.storage.backend.class=${AIVEN}.storage.filesystem.FileSystemStorage`,
      `${PLUGIN}.name=${AIVEN}.RemoteStorageManager`,
      `${PLUGIN}.path=${await mavenClasses(artifacts)}`,
      "rsm.config.chunk.size=4194304",
      `rsm.config.fetch.chunk.cache.class=${AIVEN}.fetch.cache.MemoryChunkCache`,
      "rsm.config.fetch.chunk.cache.prefetch.max.size=16777216",
    ]),
  };
}

/** Sets `key` to a folder beside the log directory, which is removed with the cluster. */
function inFolder(key: string, config: readonly string[]): Tiering {
  return {
    configOf(_, logDir) {
      mkdirSync(`${logDir}-remote`, { recursive: true });
      return [...PROMPT_TIERING, ...config, `${key}=${logDir}-remote`];
    },
  };
}
