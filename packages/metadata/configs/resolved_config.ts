// The merged configuration of a node: the effective value of each key, its source, and the values
// that it overrides. It is immutable; a change at run time makes a new one.

import { assert, safeInteger } from "@odradek/base";
import {
  BROKER_CONFIGS,
  type BrokerConfigName,
  type BrokerConfigValue,
  brokerDefinition,
  chainOf,
  withoutListener,
} from "./catalogue.ts";
import type { ConfigDefinition, ConfigValue } from "./definition.ts";
import { parseConfig, textOf } from "./parse.ts";
import { resolvesStoredReferences } from "./sources/dynamic_references.ts";
import { type LookUp, referring } from "./sources/look_up.ts";
import type { Setting } from "./sources/setting.ts";

/**
 * The source of a value: set at run time for this broker or for all (`cluster`), set when the node
 * was started (`static`), or not set at all.
 */
export type Source = "broker" | "cluster" | "static" | "default";

const SET_SOURCES = ["broker", "cluster", "static"] as const;
const SOURCES = [...SET_SOURCES, "default"] as const;

/** The value of a key in one source. `text` is as it was written. */
export interface Entry {
  readonly name: string;
  readonly source: Source;
  readonly text: string;
}

/** The effective value of a key, its text, and its source. */
export interface Effective {
  readonly value: ConfigValue | null | undefined;
  readonly text: string | null;
  readonly source: Source;
}

/** Values by key that were set while the cluster runs, from the metadata log. */
export interface DynamicValues {
  /** Values for all brokers. */
  readonly cluster: ReadonlyMap<string, string>;
  /** Values for this broker. */
  readonly broker: ReadonlyMap<string, string>;
  /** What those with references stand for, by their text. Without it they do not count. */
  readonly found?: ReadonlyMap<string, string>;
}

const NONE: ReadonlyMap<string, string> = new Map();

/**
 * The configuration of a node. It cannot be cloned to another thread: send `settings` and
 * `dynamic`, and construct it there.
 */
export class ResolvedConfig {
  /** Settings of the file, the environment and the command line by key, unknown ones included. */
  readonly settings: ReadonlyMap<string, Setting>;
  readonly dynamic: DynamicValues;
  /** Undefined: references in dynamic values lead nowhere. */
  readonly lookUp: LookUp | undefined;
  readonly #read = new Map<string, Effective>();

  constructor(
    settings: ReadonlyMap<string, Setting>,
    dynamic: DynamicValues = { cluster: NONE, broker: NONE },
    lookUp?: LookUp,
  ) {
    this.settings = settings;
    this.dynamic = dynamic;
    this.lookUp = lookUp;
  }

  /**
   * What a log shows of an object that has the configuration: nothing, since some values are
   * secret.
   */
  toJSON(): string {
    return `${this.settings.size} settings`;
  }

  [Symbol.for("nodejs.util.inspect.custom")](): string {
    return this.toJSON();
  }

  /** A configuration with the same static settings and other dynamic values. */
  withDynamic(dynamic: DynamicValues): ResolvedConfig {
    return new ResolvedConfig(this.settings, dynamic, this.lookUp);
  }

  /** The effective value of a key. `null`: it has none; `undefined`: it is required and not set. */
  value<N extends BrokerConfigName>(name: N): BrokerConfigValue<N> {
    return this.read(name).value as BrokerConfigValue<N>;
  }

  /** The effective value for a listener, by its name in any case: its own, or that of the node. */
  valueFor<N extends BrokerConfigName>(listener: string, name: N): BrokerConfigValue<N> {
    const own = this.read(`listener.name.${listener.toLowerCase()}.${name}`);
    return own.source === "default" ? this.value(name) : own.value as BrokerConfigValue<N>;
  }

  /** Whether the key is set to a valid value. */
  isSet(name: BrokerConfigName): boolean {
    return this.read(name).source !== "default";
  }

  /** The effective value of any key, with its source. An unknown key has no value. */
  read(name: string): Effective {
    const known = this.#read.get(name);
    if (known !== undefined) return known;
    const found = this.#find(name);
    this.#read.set(name, found);
    return found;
  }

  /**
   * The effective value of a key that has substitutes, such as `log.retention.ms` with minutes and
   * hours, in the unit of that key. Negative values become -1.
   */
  effective(name: string): Effective {
    const substitutes = brokerDefinition(name)?.substitutes ?? [];
    for (const { name: link, factor } of [{ name, factor: 1 }, ...substitutes]) {
      const found = this.read(link);
      if (found.value === null || found.value === undefined) continue;
      return factor === 1 ? found : converted(found, factor);
    }
    return this.read(name);
  }

  /**
   * The values of a key and of its substitutes in all sources, in order of precedence. Substitutes
   * are other units, and the key without the prefix of a listener.
   */
  entries(name: string): Entry[] {
    const base = withoutListener(name);
    const names = base === name ? chainOf(name) : [name, base];
    return SOURCES.flatMap((source) =>
      names.flatMap((each) => {
        const text = this.#said(each, source);
        return typeof text === "string" ? { name: each, source, text } : [];
      })
    );
  }

  /** The first valid value in the sources. An invalid one in the metadata log is skipped. */
  #find(name: string): Effective {
    const definition = brokerDefinition(name);
    if (definition === undefined) return { value: undefined, text: null, source: "default" };
    for (const source of SET_SOURCES) {
      const text = this.#said(name, source);
      const meant = source === "static" ? text : this.#meant(name, text);
      const parsed = typeof meant === "string" ? parseConfig(definition, meant) : undefined;
      if (!parsed?.ok) continue;
      // What a reference stands for may be a secret.
      return { value: parsed.value, text: meant === text ? parsed.text : (text ?? null), source };
    }
    const { type, default: value } = definition;
    return { value, text: textOf(type, value), source: "default" };
  }

  /** A dynamic text, or what its references stand for. */
  #meant(name: string, text: string | null | undefined): string | null | undefined {
    if (!text?.includes("${") || referring([text]).length === 0) return text;
    return resolvesStoredReferences(name) ? this.dynamic.found?.get(text) : undefined;
  }

  /** The text of a key in one source. Dynamic values of keys that are read-only are ignored. */
  #said(name: string, source: Source): string | null | undefined {
    const definition = brokerDefinition(name);
    if (source === "default") return defaultOf(name, definition);
    if (source === "static") return this.settings.get(name)?.text.trim();
    const scope = definition?.scope;
    if (scope === "read-only" || (scope === "per-broker" && source === "cluster")) return undefined;
    return this.dynamic[source].get(name);
  }
}

/** The text of a key's default. A key for one listener has none. */
function defaultOf(name: string, definition: ConfigDefinition | undefined): string | null {
  return definition?.name === name ? textOf(definition.type, definition.default) : null;
}

function converted({ value, source }: Effective, factor: number): Effective {
  assert(typeof value === "number", "What is converted is a number", { factor });
  const product = value < 0 ? -1n : BigInt(value) * BigInt(factor);
  return { value: safeInteger(product), text: String(product), source };
}

/** Makes a configuration in which only these keys are set, for tests and tools. */
export function configOf(
  texts: Readonly<Partial<Record<BrokerConfigName, string>>>,
): ResolvedConfig {
  return new ResolvedConfig(
    new Map(Object.entries(texts).map(([name, text]) => [name, { name, text, origin: "given" }])),
  );
}

/** The names of all keys of brokers and controllers. */
export const BROKER_CONFIG_NAMES = Object.keys(BROKER_CONFIGS) as readonly BrokerConfigName[];
