// The current configuration of a node: the one that was read at the start, overridden by the values
// that the newest metadata sets for all brokers and for this one.

import type { NodeId } from "@odradek/base";
import { type ClusterImage, CONFIG_RESOURCE, configKey } from "../image.ts";
import { withoutIgnored } from "./node/ignored_dynamic.ts";
import type { ResolvedConfig } from "./resolved_config.ts";
import { referring, valuesOf } from "./sources/look_up.ts";

const NONE: ReadonlyMap<string, string> = new Map();
const FOR_ALL = configKey(CONFIG_RESOURCE.broker, "");

export class LiveConfig {
  readonly #forThis: string;
  #current: ResolvedConfig;
  /** The values of the last image, including those that this node ignores. */
  #stored = { cluster: NONE, broker: NONE };
  /** Undefined: all references are looked up. */
  #lookingUp: Promise<void> | undefined;

  constructor(atStart: ResolvedConfig, nodeId: NodeId) {
    this.#current = atStart;
    this.#forThis = configKey(CONFIG_RESOURCE.broker, String(nodeId));
  }

  /** An immutable object, which stays the same until a value changes. */
  get current(): ResolvedConfig {
    return this.#current;
  }

  /** Resolves when new references are looked up. What they stood for counts until then. */
  async lookedUp(): Promise<void> {
    await this.#lookingUp;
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
    const { dynamic } = this.#current;
    this.#current = this.#current.withDynamic({ ...dynamic, cluster, broker });
    const texts = referring([...cluster.values(), ...broker.values()]);
    this.#lookingUp = texts.length === 0 ? undefined : this.#lookUp(texts);
    return true;
  }

  async #lookUp(texts: readonly string[]): Promise<void> {
    const { lookUp, dynamic: asked } = this.#current;
    if (lookUp === undefined) return;
    // The thread that looks them up may have ended, with the node.
    const values = await lookUp(texts).then(valuesOf, () => NONE);
    const { dynamic } = this.#current;
    // Others have been set since, and are being looked up.
    if (dynamic.cluster !== asked.cluster || dynamic.broker !== asked.broker) return;
    const found = new Map([...(dynamic.found ?? NONE), ...values]);
    this.#current = this.#current.withDynamic({ ...dynamic, found });
  }
}

function isEqual(one: ReadonlyMap<string, string>, other: ReadonlyMap<string, string>): boolean {
  return one === other || (one.size === 0 && other.size === 0);
}
