// References in the values of a configuration (KIP-297, KIP-421): `${provider:path:key}` stands for
// a text in a file or in the environment. So secrets need not stand in the configuration itself.
//   config.providers=file
//   config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
//   ssl.key.password=${file:/etc/kafka/secrets.properties:key}

import { decodeText } from "./decode.ts";
import { parseProperties } from "./properties.ts";
import type { ReferencedValue, Provider, ReadResource, ReferencedResource } from "./resources.ts";
import { RESOURCE_KINDS, resourceProvider } from "./resources.ts";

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

export interface Reference {
  /** As it is written, with its braces. */
  readonly text: string;
  /** The index at which it begins. */
  readonly at: number;
  readonly provider: string;
  /** Empty if the reference has none. */
  readonly path: string;
  readonly key: string;
}

/** Reads a file below one of the `allowed` paths, or anywhere if there are none. Never throws. */
export type ReadReferenced = (
  path: string,
  allowed: readonly string[],
) => { readonly bytes: Uint8Array } | { readonly problem: string };

/**
 * Compiles a regular expression in Java's syntax, or throws the reason. It is a parameter so that
 * the launcher need not load the compiler.
 */
export type CompilePattern = (pattern: string) => { matches(input: string): boolean };

export interface ReferenceSources {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly read: ReadReferenced;
  /** Absent outside Kubernetes. */
  readonly readResource?: ReadResource;
}

/**
 * The references in a text, in their order. What stands before the first colon is the provider, and
 * what stands between the first two is the path. Text in braces without a colon is no reference.
 */
export function referencesIn(text: string): Reference[] {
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

/** A text with what its references stand for. That is not searched for references again. */
export function withoutReferences(text: string, textOf: (reference: Reference) => string): string {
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
 * @param texts the texts of all keys
 */
export function referenceReader(
  texts: ReadonlyMap<string, string>,
  places: ReferenceSources,
  compile: CompilePattern,
): (reference: Reference) => ReferencedValue {
  const names = (texts.get(PROVIDERS) ?? "").split(",").map((name) => name.trim());
  const providers = new Map<string, Provider>();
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

/** Looks up the references that stand for variables such as KAFKA_SSL_KEY_CREDENTIALS. */
export function credentialsReader({
  read,
}: ReferenceSources): (reference: Reference) => ReferencedValue {
  const provider = directoryProvider([SECRETS_FOLDER], read);
  return ({ path, key }) => provider(path, key);
}

/** A reference as messages may show it: without the default of `${PASSWORD:-secret}`. */
export function shownReference({ text }: Reference): string {
  const start = SHELL_DEFAULT.exec(text)?.[0];
  return start === undefined ? text : `${start}…}`;
}

/**
 * The resources of Kubernetes to which a value refers.
 * @param texts the texts of all keys
 */
export function resourcesIn(
  value: string,
  texts: ReadonlyMap<string, string>,
): ReferencedResource[] {
  return referencesIn(value).flatMap(({ provider, path }) => {
    const kind = RESOURCE_KINDS.get(classOf(provider, texts));
    return kind === undefined ? [] : [{ kind, path }];
  });
}

/** @param name of a provider */
function classOf(name: string, texts: ReadonlyMap<string, string>): string {
  return texts.get(`${PROVIDERS}.${name}.class`)?.trim() ?? "";
}

function providerOf(
  name: string,
  texts: ReadonlyMap<string, string>,
  {
    environment,
    read,
    readResource,
    compile,
  }: ReferenceSources & { readonly compile: CompilePattern },
): Provider {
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

/** A properties file has the key. */
function fileProvider(allowed: readonly string[], read: ReadReferenced): Provider {
  const files = new Map<string, ReadonlyMap<string, string> | string>();
  const open = (path: string) => {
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
 */
function directoryProvider(allowed: readonly string[], read: ReadReferenced): Provider {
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
 * @param pattern the names that may be used; undefined: any
 */
function environmentProvider(
  pattern: string | undefined,
  environment: ReferenceSources["environment"],
  compile: CompilePattern,
): Provider {
  const rule = `its allowlist.pattern "${pattern}"`;
  let names: ReturnType<CompilePattern> | undefined;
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
