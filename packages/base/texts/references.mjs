// References in the values of a configuration (KIP-297, KIP-421): `${provider:path:key}` stands for
// a text in a file or in the environment. So secrets need not stand in the configuration itself.
//   config.providers=file
//   config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
//   ssl.key.password=${file:/etc/kafka/secrets.properties:key}
//
// It is JavaScript for Node 20: the launcher, too, needs the directories that references name.

import { decodeText } from "./decode.mjs";
import { parseProperties } from "./properties.mjs";
import { RESOURCE_KINDS, resourceProvider } from "./resources.mjs";

/** Size of the largest file that a reference may name, in bytes. Kafka has no limit. */
export const REFERENCED_BYTES_MAX = 1024 * 1024;

/** Length of the longest value that references may make, in characters. */
export const VALUE_LENGTH_MAX = 4 * 1024 * 1024;

/** Length of the longest reference, which is more than any path of Linux. */
const REFERENCE_LENGTH_MAX = 8192;

/**
 * The provider of the files that variables such as KAFKA_SSL_KEY_CREDENTIALS name. It serves only
 * those variables: see `credentialsReader`.
 */
export const CREDENTIALS = "credentials";

/** The folder of secrets in a container. */
export const SECRETS_FOLDER = "/etc/kafka/secrets";

/** The start of a shell variable with a default, which has the syntax of a reference. */
const SHELL_DEFAULT = /^\$\{\w+:[-=+?]/;

const PROVIDERS = "config.providers";
const CLASSES = "org.apache.kafka.common.config.provider.";

/**
 * @typedef {object} Reference
 * @property {string} text as it is written, with its braces
 * @property {number} at where it begins
 * @property {string} provider
 * @property {string} path empty: the reference has none
 * @property {string} key
 *
 * A text, or the reason why there is none, which is meant to follow the reference.
 * @typedef {{ readonly value: string } | { readonly problem: string }} Found
 *
 * Reads a file as a reference may. `allowed`: the paths that it must lie in; none: any path. Never
 * throws.
 * @typedef {(path: string, allowed: readonly string[]) =>
 *   { readonly bytes: Uint8Array } | { readonly problem: string }} ReadReferenced
 *
 * @typedef {(path: string, key: string) => Found} Provider
 *
 * Compiles a regular expression in Java's syntax, or throws the reason. It is a parameter because
 * this file cannot import TypeScript.
 * @typedef {(pattern: string) => { matches(input: string): boolean }} CompilePattern
 *
 * @typedef {object} Places
 * @property {Readonly<Record<string, string | undefined>>} environment
 * @property {ReadReferenced} read
 * @property {import("./resources.mjs").ReadResource} [readResource] absent: there is no Kubernetes
 */

/**
 * The references in a text, in their order. What stands before the first colon is the provider, and
 * what stands between the first two is the path. Text in braces without a colon is no reference.
 * @param {string} text
 * @returns {Reference[]}
 */
export function referencesIn(text) {
  const found = [];
  for (let at = text.indexOf("${"); at >= 0;) {
    const end = text.indexOf("}", at);
    if (end < 0) break;
    const [provider = "", ...rest] = text.slice(at + 2, end).split(":");
    const path = rest.length > 1 ? (rest[0] ?? "") : "";
    const key = rest.slice(rest.length > 1 ? 1 : 0).join(":");
    if (rest.length > 0) found.push({ text: text.slice(at, end + 1), at, provider, path, key });
    at = text.indexOf("${", end);
  }
  return found;
}

/**
 * A text with what its references stand for. That is not searched for references again.
 * @param {string} text
 * @param {(reference: Reference) => string} textOf
 */
export function withoutReferences(text, textOf) {
  const parts = [];
  let from = 0;
  for (const reference of referencesIn(text)) {
    parts.push(text.slice(from, reference.at), textOf(reference));
    from = reference.at + reference.text.length;
  }
  return from === 0 ? text : [...parts, text.slice(from)].join("");
}

/**
 * Looks up references with the providers that a configuration declares.
 * @param {ReadonlyMap<string, string>} texts the texts of all keys
 * @param {Places} places
 * @param {CompilePattern} compile
 * @returns {(reference: Reference) => Found}
 */
export function referenceReader(texts, places, compile) {
  const names = (texts.get(PROVIDERS) ?? "").split(",").map((name) => name.trim());
  /** @type {Map<string, Provider>} */
  const providers = new Map();
  for (const name of names.filter((one) => one !== "")) {
    providers.set(name, providerOf(name, texts, { ...places, compile }));
  }
  return ({ text, provider: name, path, key }) => {
    const provider = providers.get(name);
    if (provider === undefined && SHELL_DEFAULT.test(text)) {
      return { problem: "this variable of a shell or of Compose was not substituted" };
    }
    if (provider === undefined) {
      return { problem: `${PROVIDERS} does not name ${name}; add it, with its class` };
    }
    if (text.length > REFERENCE_LENGTH_MAX || /\p{Cc}/u.test(text)) {
      return { problem: "no path or key is that long, or has a line break; write a shorter one" };
    }
    return provider(path, key);
  };
}

/**
 * Looks up the references that stand for variables such as KAFKA_SSL_KEY_CREDENTIALS.
 * @param {Places} places
 * @returns {(reference: Reference) => Found}
 */
export function credentialsReader({ read }) {
  const provider = directoryProvider([SECRETS_FOLDER], read);
  return ({ path, key }) => provider(path, key);
}

/**
 * A reference as messages may show it: without the default of `${PASSWORD:-secret}`.
 * @param {Reference} reference
 */
export function shownReference({ text }) {
  const start = SHELL_DEFAULT.exec(text)?.[0];
  return start === undefined ? text : `${start}…}`;
}

/**
 * The resources of Kubernetes to which a value refers.
 * @param {string} value
 * @param {ReadonlyMap<string, string>} texts the texts of all keys
 * @returns {import("./resources.mjs").Resource[]}
 */
export function resourcesIn(value, texts) {
  return referencesIn(value).flatMap(({ provider, path }) => {
    const kind = RESOURCE_KINDS.get(classOf(provider, texts));
    return kind === undefined ? [] : [{ kind, path }];
  });
}

/**
 * @param {string} name of a provider
 * @param {ReadonlyMap<string, string>} texts
 */
function classOf(name, texts) {
  return texts.get(`${PROVIDERS}.${name}.class`)?.trim() ?? "";
}

/**
 * @param {string} name
 * @param {ReadonlyMap<string, string>} texts
 * @param {Places & { readonly compile: CompilePattern }} places
 * @returns {Provider}
 */
function providerOf(name, texts, { environment, read, readResource, compile }) {
  const own = `${PROVIDERS}.${name}`;
  const javaClass = classOf(name, texts);
  const kind = RESOURCE_KINDS.get(javaClass);
  if (kind !== undefined) return resourceProvider(kind, readResource);
  const allowed = (texts.get(`${own}.param.allowed.paths`) ?? "")
    .split(",")
    .map((path) => path.trim())
    .filter((path) => path !== "");
  switch (javaClass) {
    case `${CLASSES}FileConfigProvider`:
      return fileProvider(allowed, read);
    case `${CLASSES}DirectoryConfigProvider`:
      return directoryProvider(allowed, read);
    case `${CLASSES}EnvVarConfigProvider`:
      return environmentProvider(texts.get(`${own}.param.allowlist.pattern`), environment, compile);
    case "":
      return () => ({ problem: `${own}.class is not set` });
    default:
      return () => ({
        problem:
          `Java classes cannot be loaded, and ${own}.class is ${javaClass}; mount the ` +
          `secret as a file, and use ${CLASSES}DirectoryConfigProvider`,
      });
  }
}

/**
 * A properties file has the key.
 * @param {readonly string[]} allowed
 * @param {ReadReferenced} read
 * @returns {Provider}
 */
function fileProvider(allowed, read) {
  /** @type {Map<string, ReadonlyMap<string, string> | string>} */
  const files = new Map();
  /** @param {string} path */
  const open = (path) => {
    const found = read(path, allowed);
    if ("problem" in found) return found.problem;
    try {
      const properties = parseProperties(decodeText(found.bytes));
      return new Map(properties.map(({ name, text }) => [name, text]));
    } catch (error) {
      if (!(error instanceof SyntaxError || error instanceof TypeError)) throw error;
      return error.message;
    }
  };
  return (path, key) => {
    if (path === "") return { problem: `it names no file; write \${provider:/of/file:key}` };
    const file = files.get(path) ?? open(path);
    files.set(path, file);
    if (typeof file === "string") return { problem: file };
    const value = file.get(key);
    return value === undefined ? { problem: "the file has no such key" } : { value };
  };
}

/**
 * The key is the name of a file, which is the value. Line breaks at its end are no part of it:
 * editors and `echo` add one.
 * @param {readonly string[]} allowed
 * @param {ReadReferenced} read
 * @returns {Provider}
 */
function directoryProvider(allowed, read) {
  return (path, key) => {
    if (path === "") return { problem: `it names no folder; write \${provider:/of/folder:file}` };
    if (/^(\.{0,2}|.*\/.*)$/.test(key)) return { problem: "its key must be the name of a file" };
    const found = read(`${path}/${key}`, allowed);
    if ("problem" in found) return found;
    try {
      return { value: decodeText(found.bytes).replace(/[\r\n]+$/, "") };
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
      return { problem: error.message };
    }
  };
}

/**
 * The key is the name of a variable.
 * @param {string | undefined} pattern the names that may be used; undefined: any
 * @param {Places["environment"]} environment
 * @param {CompilePattern} compile
 * @returns {Provider}
 */
function environmentProvider(pattern, environment, compile) {
  const rule = `its allowlist.pattern "${pattern}"`;
  /** @type {ReturnType<CompilePattern> | undefined} */
  let names;
  try {
    names = pattern === undefined ? undefined : compile(pattern);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const problem = `${rule} cannot be read: ${error.message}`;
    return () => ({ problem });
  }
  return (path, key) => {
    if (path !== "") return { problem: `variables have no path; write \${provider:VARIABLE}` };
    if (names?.matches(key) === false) return { problem: `${rule} does not allow it` };
    const value = Object.hasOwn(environment, key) ? environment[key] : undefined;
    return value === undefined ? { problem: "there is no such variable" } : { value };
  };
}
