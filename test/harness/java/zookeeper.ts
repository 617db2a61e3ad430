// Starts a single ZooKeeper server, from the class path of a Kafka release before 4.0.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freePorts, LOOPBACK } from "../ports.ts";
import type { NodeProcess } from "../processes.ts";
import { startJava } from "./kafka.ts";

export async function startZooKeeper(classes: string, folder: string): Promise<NodeProcess> {
  const [port, file] = [await freePorts(1), join(folder, "zoo.cfg")];
  const config = [
    `dataDir=${folder}/zookeeper`,
    `clientPort=${port}`,
    `clientPortAddress=${LOOPBACK}`,
    "admin.enableServer=false",
  ];
  await writeFile(file, config.join("\n"));
  const main = "org.apache.zookeeper.server.ZooKeeperServerMain";
  return await startJava(classes, [main, file], { port, readyLine: /binding to port/ });
}
