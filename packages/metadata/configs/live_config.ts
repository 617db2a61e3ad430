// The current configuration of a node: the one that was read at the start, overridden by the values
// that the newest metadata sets for all brokers and for this one.

import type { NodeId } from "@odradek/base";
import { type ClusterImage, CONFIG_RESOURCE, configKey } from "../image.ts";
import { withoutListener } from "./catalogue.ts";
import { withoutIgnored } from "./node/ignored_dynamic.ts";
import type { DynamicValues, ResolvedConfig } from "./resolved_config.ts";
import { type LookUp, referring, valuesOf } from "./sources/look_up.ts";

const NONE: ReadonlyMap<string, string> = new Map();
const FOR_ALL = configKey(CONFIG_RESOURCE.broker, "");

/** What a thread that starts after the node cannot derive from the metadata. It can be cloned. */
export interface InheritedConfig {
  /** The dynamic values with which the node opened its listeners. */
  readonly startup: DynamicValues;
  /** The last value of each reference, which its provider may no longer have. */
  readonly found: ReadonlyMap<string, string>;
}

export class LiveConfig {
  readonly #forThis: string;
  #current: ResolvedConfig;
  /** The values of the last image, including those that this node ignores. */
  #stored = { cluster: NONE, broker: NONE };
  /** Undefined: all references are looked up. */
  #lookingUp: Promise<void> | undefined;
  #startup: DynamicValues | undefined;

  constructor(atStart: ResolvedConfig, nodeId: NodeId) {
    this.#current = atStart;
    this.#forThis = configKey(CONFIG_RESOURCE.broker, String(nodeId));
  }

  /** An immutable object, which stays the same until a value changes. */
  get current(): ResolvedConfig {
    return this.#current;
  }

  /** With the values of the last image, even if they are ignored or not yet resolved. */
  get stored(): ResolvedConfig {
    return this.#current.withDynamic(this.#stored);
  }

  /** Resolves when new references are looked up. What they stood for counts until then. */
  async lookedUp(): Promise<void> {
    // A change during the wait starts another lookup, and only the last one is applied.
    for (let awaited: Promise<void> | undefined; awaited !== this.#lookingUp; ) {
      awaited = this.#lookingUp;
      await awaited;
    }
  }

  /** Resolves references, and returns the configuration for keys that need a restart to change. */
  async startup(inherited?: InheritedConfig): Promise<ResolvedConfig> {
    if (inherited !== undefined) {
      const { dynamic } = this.#current;
      const found = new Map([...inherited.found, ...(dynamic.found ?? NONE)]);
      this.#current = this.#current.withDynamic({ ...dynamic, found });
    }
    await this.lookedUp();
    this.#startup ??= inherited?.startup ?? this.#current.dynamic;
    return this.#current.withDynamic(this.#startup);
  }

  /** The argument of `startup` on a thread that starts now. */
  get inherited(): InheritedConfig {
    const { dynamic } = this.#current;
    return { startup: this.#startup ?? dynamic, found: dynamic.found ?? NONE };
  }

  /** Applies the values in an image. Returns whether any has changed. */
  follow({ configs }: ClusterImage): boolean {
    const before = this.#stored;
    const forAll = configs.get(FOR_ALL) ?? NONE;
    const forThis = configs.get(this.#forThis) ?? NONE;
    // Versions of the image share what does not differ.
    if (isEqual(before.cluster, forAll) && isEqual(before.broker, forThis)) return false;
    this.#stored = { cluster: forAll, broker: forThis };
    const cluster = withoutIgnored(this.#current, forAll);
    const broker = withoutIgnored(this.#current, forThis);
    const { dynamic, lookUp } = this.#current;
    const texts = referring([...cluster.values(), ...broker.values()]);
    if (texts.length === 0 || lookUp === undefined) {
      this.#current = this.#current.withDynamic({ ...dynamic, cluster, broker });
      this.#lookingUp = undefined;
      return true;
    }
    const interim = whileLookingUp(broker, dynamic);
    this.#current = this.#current.withDynamic({ ...dynamic, cluster, broker: interim });
    this.#lookingUp = this.#finish(lookUp(texts), broker);
    return true;
  }

  async #finish(lookingUp: ReturnType<LookUp>, broker: ReadonlyMap<string, string>): Promise<void> {
    const stored = this.#stored;
    // The thread that looks them up may have ended, with the node.
    const values = await lookingUp.then(valuesOf, () => NONE);
    // Others have been set since, and are being looked up.
    if (this.#stored !== stored) return;
    const { dynamic } = this.#current;
    const found = new Map([...(dynamic.found ?? NONE), ...values]);
    this.#current = this.#current.withDynamic({ ...dynamic, broker, found });
  }
}

/**
 * The per-broker values to use until new references are resolved. If a security key has one, all
 * security keys keep their previous values: the unresolved key would fail closed, and the others
 * may depend on it, as a keystore does on its password.
 */
function whileLookingUp(
  broker: ReadonlyMap<string, string>,
  before: DynamicValues,
): ReadonlyMap<string, string> {
  const isSecurity = ([name]: [string, string]) => /^(ssl|sasl)\./.test(withoutListener(name));
  const texts = referring([...broker].filter(isSecurity).map(([, text]) => text));
  if (texts.every((text) => before.found?.has(text))) return broker;
  const others = [...broker].filter((entry) => !isSecurity(entry));
  return new Map([...others, ...[...before.broker].filter(isSecurity)]);
}

function isEqual(one: ReadonlyMap<string, string>, other: ReadonlyMap<string, string>): boolean {
  return one === other || (one.size === 0 && other.size === 0);
}
