// Merges the --config file of a backup command with the KAFKA_* variables. Unlike in a node, the
// file takes precedence: the command often runs in a broker's container, but for another store.

import { keysIn } from "@odradek/base/texts/environment";
import { brokerDefinition } from "@odradek/metadata/configs/catalogue";
import {
  BACKUP_STORE_KEYS,
  credentialKeys,
  type ObjectStoreKeys,
  TIERED_STORE_KEYS,
} from "@odradek/metadata/configs/node/object_store_keys";
import { ResolvedConfig } from "@odradek/metadata/configs/resolved_config";
import { merged } from "@odradek/metadata/configs/sources/merged";
import { inOrder, settingsOf } from "@odradek/metadata/configs/sources/node_sources";
import { parseProperties } from "@odradek/metadata/configs/sources/properties";
import type { Terminal } from "../terminal.ts";
import { withReferencedFiles } from "./references.ts";
import { readText } from "./text_file.ts";

export interface BucketConfig {
  /** The keys of the store that has the backups; undefined if none is configured. */
  readonly keys: ObjectStoreKeys | undefined;
  /** Resolves the references of only these keys. Throws Fault "configuration". */
  resolve(names: readonly string[]): Promise<ResolvedConfig>;
}

type Texts = ReadonlyMap<string, string>;

export const KEY_PREFIX = "rsm.config.key.prefix";

export async function readBucketConfig(
  path: string | undefined,
  terminal: Pick<Terminal, "environment" | "remark">,
): Promise<BucketConfig> {
  const { environment } = terminal;
  const properties = path === undefined ? "" : await readText(path);
  const file = textsOf(parseProperties(properties, path));
  const variables = keysIn(environment);
  const { overridden, unrelated } = variablesToIgnore(file, textsOf(variables));
  const ignored = variables.filter(({ name }) => unrelated.includes(name) && !file.has(name));
  if (ignored.length > 0) {
    const names = ignored.map(({ variable }) => variable).join(", ");
    terminal.remark(`Warning: ignoring ${names}, since ${path} names another store`, "warning");
  }
  const kept = variables.filter(({ name }) => ![...overridden, ...unrelated].includes(name));
  const all = new Map([...textsOf(kept), ...file]);
  const sources = {
    properties,
    ...(path !== undefined && { propertiesName: path }),
    environment: Object.fromEntries(kept.map(({ variable }) => [variable, environment[variable]])),
  };
  return {
    keys: storeNamedIn(all),
    async resolve(names) {
      // The references in an overridden key are not resolved.
      const overrides = [...all.keys()]
        .filter((name) => !names.includes(name) && !name.startsWith("config.providers"))
        .filter((name) => brokerDefinition(name) !== undefined)
        .map((name) => `${name}=`);
      const resolved = await withReferencedFiles({ ...sources, overrides }, environment);
      return new ResolvedConfig(merged(inOrder(settingsOf(resolved))));
    },
  };
}

function textsOf(settings: readonly { readonly name: string; readonly text: string }[]): Texts {
  return new Map(settings.map(({ name, text }) => [name, text.trim()]));
}

function namesStore(texts: Texts, keys: ObjectStoreKeys): boolean {
  return Boolean(texts.get(keys.bucket) || texts.get(keys.root));
}

function hasCredentials(texts: Texts, keys: ObjectStoreKeys): boolean {
  return Boolean(texts.get(keys.keyId) || texts.get(keys.credentialsFile));
}

function storeNamedIn(texts: Texts): ObjectStoreKeys | undefined {
  return [BACKUP_STORE_KEYS, TIERED_STORE_KEYS].find((keys) => namesStore(texts, keys));
}

/**
 * Variables may complete the file's store, for example with credentials. If they describe another
 * store, none of them applies: the credentials of one would reach the endpoint of the other.
 */
function variablesToIgnore(
  file: Texts,
  variables: Texts,
): { readonly overridden: string[]; readonly unrelated: string[] } {
  const overridden = [...file.keys()];
  for (const keys of [BACKUP_STORE_KEYS, TIERED_STORE_KEYS]) {
    if (hasCredentials(file, keys)) overridden.push(...credentialKeys(keys));
  }
  const keys = storeNamedIn(file);
  const unrelated: string[] = keys === TIERED_STORE_KEYS ? Object.values(BACKUP_STORE_KEYS) : [];
  if (keys !== undefined && isOtherStore(file, variables, keys)) {
    unrelated.push(...Object.values(keys), KEY_PREFIX);
  }
  return { overridden, unrelated };
}

function isOtherStore(file: Texts, variables: Texts, keys: ObjectStoreKeys): boolean {
  const differs = (key: string): boolean => (file.get(key) ?? "") !== (variables.get(key) ?? "");
  if (!namesStore(variables, keys)) {
    return file.has(keys.endpoint) && variables.has(keys.endpoint) && differs(keys.endpoint);
  }
  // A file with credentials but without an endpoint means Amazon S3.
  const fixesEndpoint = file.has(keys.endpoint) || hasCredentials(file, keys);
  return differs(keys.bucket) || differs(keys.root) || (fixesEndpoint && differs(keys.endpoint));
}
