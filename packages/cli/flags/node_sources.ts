// Reads the configuration with which `odradek start` would run, without loading a node.

import { existsSync } from "node:fs";
import { Fault } from "@odradek/base";
import { MOUNTED_PROPERTIES } from "@odradek/base/texts/environment";
import { type JaasFile, jaasFilePath, type NodeConfigSources } from "@odradek/metadata/configs/mod";
import { kerberosConfigPath } from "@odradek/metadata/configs/sources/java_properties";
import { useKerberosConfig } from "@odradek/native/gss/system";
import { withReferencedFiles } from "./references.ts";
import { readText } from "./text_file.ts";

export async function readSources(
  named: string | undefined,
  overrides: readonly string[],
): Promise<NodeConfigSources> {
  const path = named ?? (existsSync(MOUNTED_PROPERTIES) ? MOUNTED_PROPERTIES : undefined);
  useKerberosConfig(kerberosConfigPath(process.env));
  const jaasFile = await readJaasFile();
  const given = { environment: process.env, overrides, ...(jaasFile && { jaasFile }) };
  const file = path === undefined ? {} : { properties: await readText(path), propertiesName: path };
  return await withReferencedFiles({ ...given, ...file });
}

/** Outside KAFKA_OPTS the file may be meant for JMX, so it must exist only if SASL needs it. */
async function readJaasFile(): Promise<JaasFile | undefined> {
  const path = jaasFilePath(process.env);
  if (path === undefined) return undefined;
  try {
    return { path, text: await readText(path) };
  } catch (error) {
    const isRequired = path === jaasFilePath({ KAFKA_OPTS: process.env["KAFKA_OPTS"] });
    if (isRequired || !(error instanceof Fault)) throw error;
    return { path, text: "", problem: error.message };
  }
}
