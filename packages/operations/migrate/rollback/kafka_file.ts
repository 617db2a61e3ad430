// Reads a server.properties for Kafka, which ignores Odradek's keys and can load Java plugins.

import { parseProperties } from "@odradek/base/texts/properties";
import {
  brokerDefinition,
  type NodeConfigSources,
  parseConfig,
} from "@odradek/metadata/configs/mod";
import { readConfiguration } from "../config_reading.ts";

export interface KafkaFile {
  readonly settings: ReadonlyMap<string, string>;
  /** Each prevents Kafka's start. */
  readonly errors: readonly string[];
  /** The log directories and the metadata directory; none if the file is invalid. */
  readonly directories: readonly string[];
}

/** A key of Odradek or of a tiering plugin. */
const IGNORED_KEY = /^(?:odradek|rsm\.config)\./;

export function readKafkaFile(sources: NodeConfigSources): KafkaFile {
  const properties = sources.properties && withoutIgnoredKeys(sources.properties);
  // JAAS entries are not checked, since they can name any login module.
  const { settings, errors, unsupported, node } = readConfiguration(
    { ...sources, properties },
    false,
  );
  const shared = errors.filter((error) => !unsupported?.includes(error));
  return {
    settings,
    errors: shared.length > 0 ? shared : invalidValues(settings),
    directories: node === undefined ? [] : [...new Set([...node.logDirs, node.metadataLogDir])],
  };
}

/** The line breaks remain, because errors name line numbers. */
function withoutIgnoredKeys(text: string): string {
  try {
    const lines = text.split(/\r\n|\r|\n/);
    const properties = parseProperties(text);
    for (const [i, { name, line }] of properties.entries()) {
      const nextLine = properties[i + 1]?.line ?? lines.length + 1;
      if (IGNORED_KEY.test(name)) lines.fill("", line - 1, nextLine - 1);
    }
    return lines.join("\n");
  } catch (error) {
    // `readConfiguration` reports the same error, with the name of the file.
    if (error instanceof SyntaxError) return text;
    throw error;
  }
}

/** Kafka also parses the keys that Odradek skips, such as those of disabled tiering. */
function invalidValues(settings: KafkaFile["settings"]): string[] {
  return [...settings].flatMap(([name, text]) => {
    const definition = brokerDefinition(name);
    if (definition === undefined || parseConfig(definition, text).ok) return [];
    // The value may come from a secret.
    return `Kafka does not start with the value of ${name}: expected a valid ${definition.type}`;
  });
}
