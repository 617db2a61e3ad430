// Reads a node's server.properties and directories as the software that will start with them does.

import { join, resolve } from "node:path";
import { Fault } from "@odradek/base";
import { directoriesOf, readConfiguration } from "@odradek/operations/migrate/config_reading";
import type { NodeDirectory, NodeFile } from "@odradek/operations/migrate/facts";
import type { Software } from "@odradek/operations/migrate/nodes";
import { readKafkaFile } from "@odradek/operations/migrate/rollback/kafka_file";
import { withReferencedFiles } from "../../flags/references.ts";
import { readProperties, readText } from "../../flags/text_file.ts";
import { readTlsFindings } from "./tls_findings.ts";

/** kafka-server-start.sh takes no settings from the environment, but config providers read it. */
export async function readNodeFile(path: string, target: Software): Promise<NodeFile> {
  // An unreadable file is a usage error, but an unresolved reference is a finding.
  const properties = await readText(path);
  const fileOnly = { properties, propertiesName: path, environment: {}, overrides: [] };
  try {
    const sources =
      target === "kafka"
        ? await withReferencedFiles(fileOnly, process.env)
        : await (await import("../../flags/node_sources.ts")).readSources(path, []);
    const paths = target === "kafka" ? readKafkaFile(sources).directories : directoriesOf(sources);
    const node = target === "kafka" ? undefined : readConfiguration(sources, false).node;
    const tls = node && (await readTlsFindings(node));
    return { path, sources, tls, directories: await Promise.all(paths.map(readDirectory)) };
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    return { path, problem: error.message };
  }
}

async function readDirectory(configured: string): Promise<NodeDirectory> {
  const path = resolve(configured);
  try {
    return { path, meta: await readProperties(join(path, "meta.properties")) };
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    return { path, meta: error.message };
  }
}
