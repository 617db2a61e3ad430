// A node's configuration before there is a node: properties file, then environment, then overrides,
// the later ones counting. Nothing is judged: the node does that.

import { existsSync, readFileSync, statSync } from "./fs.mjs";
import {
  CONFIG_FILE_BYTES_MAX,
  decodeText,
  DIRECTORY_KEYS,
  excessText,
  isConfiguration,
  keysIn,
  MOUNTED_PROPERTIES,
  parseProperties,
  referenceReader,
  SENT_BYTES_MAX,
  SENT_KEYS,
  withoutReferences,
} from "./prelude.mjs";
import { readReferencedFile } from "./referenced_file.mjs";

/**
 * Values by key, and whether a file or the environment says who the node is. `isFileUnread`: the
 * values lack those of the file. `problem`: the error, if the file is malformed or too large.
 * @param {string[]} args what follows `start`
 * @param {Record<string, string | undefined>} env
 */
export function readSettings(args, env) {
  const file = propertiesFile(args);
  const variables = keysIn(env);
  const { properties, problem } = file === undefined ? { properties: [] } : readFile(file);
  const all = [...(properties ?? []), ...variables, ...overrides(args)];
  const values = new Map(all.map(({ name, text }) => [name, text.trim()]));
  dereference(values, env);
  const isConfigured = file !== undefined || isConfiguration(variables);
  const isFileUnread = properties === undefined;
  return { values, isConfigured, isFileUnread, problem: problem ?? oversizedValue(all, file) };
}

/**
 * The error for a value of the file that the node could not send. The node checks the others.
 * @param {readonly { name: string, text: string, line?: number }[]} settings in order of precedence
 * @param {string | undefined} file
 */
function oversizedValue(settings, file) {
  for (const key of SENT_KEYS) {
    const { text = "", line } = settings.findLast(({ name }) => name === key) ?? {};
    const bytes = Buffer.byteLength(text.trim());
    if (line === undefined || bytes <= SENT_BYTES_MAX || text.includes("${")) continue;
    return `Cannot use ${key} (${file} line ${line}): ${excessText(bytes, SENT_BYTES_MAX)}`;
  }
  return undefined;
}

/** Keys that decide how a node is started, and where it is asked for its health. */
const OF_LAUNCHER = [
  "process.roles",
  "node.id",
  "cluster.id",
  "log.dirs",
  "log.dir",
  ...DIRECTORY_KEYS,
  "odradek.reactors",
  "odradek.metrics.listener",
];

/**
 * Puts in the values that references stand for, and nothing for one that leads nowhere. Secrets are
 * left to the node.
 * @param {Map<string, string>} values
 * @param {Record<string, string | undefined>} environment
 */
function dereference(values, environment) {
  const names = OF_LAUNCHER.filter((name) => values.get(name)?.includes("${"));
  if (names.length === 0) return;
  // The node enforces allowlist.pattern on the same keys, and does not start if one violates it.
  const anyName = () => ({ matches: () => true });
  const find = referenceReader(values, { environment, read: readReferencedFile }, anyName);
  for (const name of names) {
    let isWhole = true;
    const text = withoutReferences(values.get(name) ?? "", (reference) => {
      const found = find(reference);
      if ("value" in found) return found.value;
      isWhole = false;
      return "";
    });
    // What is left of a path would be another one.
    values.set(name, isWhole ? text.trim() : "");
  }
}

/** @param {string[]} args */
function overrides(args) {
  const given = args.flatMap((arg, i) => {
    if (arg === "--override") return [args[i + 1] ?? ""];
    return arg.startsWith("--override=") ? [arg.slice("--override=".length)] : [];
  });
  return given.map((override) => {
    const [name = "", ...text] = override.split("=");
    return { name: name.trim(), text: text.join("=") };
  });
}

/** @param {string[]} args */
export function propertiesFile(args) {
  const named = args.find((arg, i) => !arg.startsWith("--") && args[i - 1] !== "--override");
  if (named !== undefined) return named;
  return existsSync(MOUNTED_PROPERTIES) ? MOUNTED_PROPERTIES : undefined;
}

/**
 * Returns neither for what only the node can read or explain: a pipe, or an error of the OS.
 * @param {string} path
 * @returns {{ properties?: { name: string, text: string }[], problem?: string }}
 */
function readFile(path) {
  try {
    // Reading a pipe here would leave nothing for the node.
    const stats = statSync(path);
    if (!stats.isFile()) return {};
    if (stats.size > CONFIG_FILE_BYTES_MAX) {
      return { problem: `Cannot read "${path}": ${excessText(stats.size, CONFIG_FILE_BYTES_MAX)}` };
    }
    const text = decodeText(readFileSync(path));
    return { properties: parseProperties(text) };
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code !== undefined) return {};
    if (error instanceof SyntaxError) return { problem: `Cannot read ${path}, ${error.message}` };
    if (error instanceof TypeError) return { problem: `Cannot read "${path}": ${error.message}` };
    throw error;
  }
}
