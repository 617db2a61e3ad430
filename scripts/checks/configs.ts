// Holds the marks of the configuration tables: a key that no code reads is marked `noEffect`, and
// one that is read is not. Works on the text of the sources, not on a syntax tree.

import {
  boundsOfGroups,
  BROKER_CONFIGS,
  CLIENT_METRICS_CONFIGS,
  type ConfigDefinition,
  GROUP_CONFIGS,
  isRefusedWhenSet,
  TOPIC_CONFIGS,
} from "@odradek/metadata/configs/mod";
import { checkExtensionKeys } from "./extension_keys.ts";
import { report, type Source, sources } from "./sources.ts";

type Keys = Readonly<Record<string, ConfigDefinition>>;

/** Packages that may read a configuration, by the arrows of the architecture. */
const READERS = /^packages\/(broker|controller|cli|metadata|node)\//;

/** What declares, judges, shows or sets keys does not follow them. */
const JUDGES = new RegExp(
  "^packages/metadata/configs/(" +
    "(tables|altering|describing)/" +
    "|(definition|describe|ignored|reference|resolve|validity)\\.ts" +
    "|node/(consistency|refuse)\\.ts" +
    "|security/restrictions/table\\.ts" +
    // The properties of clients have names in common with the keys of nodes.
    "|security/client_properties\\.ts)" +
    "|^packages/cli/(reassign/throttles|certificates/settings)\\.ts" +
    "|^packages/cli/(report|client_properties)/",
);

const COMMENT = /\/\*[\s\S]*?\*\/|(^|[^:"])\/\/.*$/gm;
/** `"num.partitions"`, and the field that it is read into, if there is one. */
const LITERAL = /(?:(\w+): [^,;"`]*)?"([a-z0-9.]+)"/g;
/** `${side}.replication.throttled.rate` as an argument. */
const TEMPLATE = /\(`((?:[a-z.]|\$\{\w+\})+)`/g;

/** Which keys some code follows. */
export class KeyReaders {
  readonly #literals = new Set<string>();
  readonly #patterns: RegExp[] = [];

  constructor(all: readonly Source[]) {
    const codes = all.filter(({ path }) => !/_test\.ts$|\/testing\//.test(path))
      .map(({ path, text }) => ({ path, code: text.replaceAll(COMMENT, "$1") }));
    const used = new Set(codes.flatMap(({ code }) => usedNames(code)));
    for (const { path, code } of codes) {
      if (!READERS.test(path) || JUDGES.test(path)) continue;
      for (const [, field, key = ""] of code.matchAll(LITERAL)) {
        if (field === undefined || used.has(field)) this.#literals.add(key);
      }
      for (const [, template = ""] of code.matchAll(TEMPLATE)) {
        const pattern = template.replaceAll(".", "\\.").replaceAll(/\$\{\w+\}/g, "[a-z.]+");
        if (template.includes("${")) this.#patterns.push(new RegExp(`^${pattern}$`));
      }
    }
  }

  reads(key: string): boolean {
    return this.#literals.has(key) || this.#patterns.some((pattern) => pattern.test(key));
  }
}

/** Names apart from declarations, from texts, and from fields that only receive a key's value. */
function usedNames(code: string): string[] {
  const rest = code.replaceAll(/\breadonly \w+\??:/g, "")
    .replaceAll(/\b\w+: (?=[^,;"`]*"[a-z0-9.]+")/g, "")
    .replaceAll(/"[^"\n]*"/g, "");
  return rest.match(/\b[a-z]\w*\b/g) ?? [];
}

/** One line for each key whose mark is wrong. */
export function checkMarks(all: readonly Source[]): string[] {
  const readers = new KeyReaders(all);
  const children: readonly Keys[] = [TOPIC_CONFIGS, GROUP_CONFIGS, CLIENT_METRICS_CONFIGS];
  const followed = new Set([
    ...Object.keys(BROKER_CONFIGS).filter((name) => readers.reads(name)),
    ...boundsOfGroups(),
  ]);
  // What is read of a topic is inherited from a key of brokers, and that from its substitutes.
  for (const { name, broker } of children.flatMap((keys) => Object.values(keys))) {
    if (broker !== undefined && readers.reads(name)) followed.add(broker);
  }
  for (const { name, substitutes } of Object.values<ConfigDefinition>(BROKER_CONFIGS)) {
    if (followed.has(name)) for (const other of substitutes) followed.add(other.name);
  }
  return [
    ...problems(BROKER_CONFIGS, (name) => followed.has(name) || isRefusedWhenSet(name)),
    ...children.flatMap((keys) => problems(keys, (name) => readers.reads(name))),
  ];
}

function problems(keys: Keys, isFollowed: (name: string) => boolean): string[] {
  return Object.values(keys).flatMap(({ name, hasEffect }) => {
    if (isFollowed(name) === hasEffect) return [];
    return hasEffect
      ? [`no code reads ${name}: let some, or mark it noEffect in its table`]
      : [`${name} is read: take the mark noEffect off in its table`];
  });
}

if (import.meta.main) {
  const all = await sources("packages", [".ts"]);
  report("configs", [...checkMarks(all), ...checkExtensionKeys(all)]);
}
