// The configuration of a simulated node, by chance where it matters.

import type { Random } from "@odradek/base";
import { between, oneOf } from "../workload/chances.ts";

export interface NodeProperties {
  readonly text: string;
  readonly logDirs: readonly string[];
  readonly metadataLogDir: string;
  /** Of every topic, at most: 1 if the node syncs before it acknowledges. */
  readonly flushMessagesMax: number;
}

/** That real nodes have on machines with few and with more processors. */
export const REACTORS: readonly number[] = [1, 3];

export const HOST = "node-1";
export const CLIENT_PORT = 9092;

/** `reactors`: of the node; undefined: by chance. */
export function nodeProperties(random: Random, reactors?: number): NodeProperties {
  const logDirs = oneOf(random, [["/data"], ["/data/a", "/data/b"]]);
  const metadataLogDir = oneOf(random, [logDirs[0] as string, "/metadata"]);
  const fsync = oneOf(random, ["kafka", "always"]);
  const properties = {
    "process.roles": "broker,controller",
    "node.id": 1,
    "listeners": `PLAINTEXT://${HOST}:${CLIENT_PORT},CONTROLLER://${HOST}:9093`,
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.bootstrap.servers": `${HOST}:9093`,
    "log.dirs": logDirs.join(","),
    "metadata.log.dir": metadataLogDir,
    "auto.create.topics.enable": false,
    "offsets.topic.replication.factor": 1,
    "metadata.log.segment.ms": between(random, 5000, 60_000),
    "metadata.log.max.record.bytes.between.snapshots": between(random, 1000, 30_000),
    "metadata.log.max.snapshot.interval.ms": between(random, 5000, 60_000),
    "metadata.max.retention.bytes": between(random, 5000, 50_000),
    "internal.metadata.log.segment.bytes": between(random, 2000, 100_000),
    "replica.high.watermark.checkpoint.interval.ms": between(random, 500, 8000),
    "odradek.fsync": fsync,
    "odradek.reactors": oneOf(random, reactors === undefined ? REACTORS : [reactors]),
  };
  const text = propertiesText(properties);
  const flushMessagesMax = fsync === "kafka" ? Number.POSITIVE_INFINITY : 1;
  return { text, logDirs, metadataLogDir, flushMessagesMax };
}

export type Properties = Readonly<Record<string, unknown>>;

/** The content of server.properties. An array becomes a comma-separated list. */
export function propertiesText(properties: Properties): string {
  return Object.entries(properties).map(([key, value]) => `${key}=${value}`).join("\n");
}
