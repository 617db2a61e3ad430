// Finds any node of the cluster to ask, and asks it who the others are. When the known nodes do not
// answer any more, or send the client away, it begins again at the bootstrap addresses (KIP-899,
// KIP-1102): the cluster may have moved.

import { type Address, addressText, type Clock, Fault, type Random, reason } from "@odradek/base";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { BrokerRefused, isTurnedAway, throwIfRefused } from "../refused.ts";
import type { ClusterIdentity } from "./identity/cluster_identity.ts";
import { askControllers, noBroker } from "./controllers.ts";
import { firstOf } from "./first_of.ts";
import type { Link } from "./link.ts";
import type { Links } from "./links.ts";
import type { MetadataAnswer, NodeView } from "./view.ts";

/** Bootstrap servers, or a function that returns them, called whenever no connection is open. */
export type Bootstrap = readonly Address[] | (() => Promise<readonly Address[]>);

export interface AnyNodeOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly links: Links;
  readonly identity: ClusterIdentity;
  readonly bootstrap: Bootstrap;
  readonly ofControllers: boolean;
  /** Time without an answer after which the known nodes count for less than `bootstrap`. */
  readonly rebootstrapMs: number;
  readonly nodes: () => Iterable<NodeView>;
  /** Called when the cluster may be another one than `nodes` tells. */
  readonly onRebootstrap: () => void;
}

/** Known nodes that are tried before the bootstrap addresses: a silent one takes half a second. */
const KNOWN_FIRST = 3;

export class AnyNode {
  readonly #options: AnyNodeOptions;
  #bootstrap: readonly Address[];
  /** Monotonic ms of the first attempt since the last answer; undefined: the last one succeeded. */
  #failingSinceMs: number | undefined;
  /** Whether to begin at the bootstrap addresses, until a node has answered. */
  #isAstray = false;

  constructor(options: AnyNodeOptions) {
    this.#options = options;
    const { bootstrap } = options;
    this.#bootstrap = typeof bootstrap === "function" ? [] : bootstrap;
  }

  /** An open connection, else the first that succeeds. `avoided` is used only if it is alone. */
  async link(avoided?: Address): Promise<Link> {
    const { clock, links, nodes, bootstrap } = this.#options;
    const open = without(avoided, [...nodes(), ...this.#bootstrap])
      .map((address) => links.current(address))
      .filter((link) => link !== undefined)
      .sort((a, b) => a.askedCount - b.askedCount)[0];
    if (open !== undefined) return open;
    if (typeof bootstrap === "function") this.#bootstrap = await askedFor(bootstrap);
    const ways = without(avoided, this.#candidates()).map((address) => () => links.open(address));
    // The others would refuse the same login, and may lock out who tries too often.
    return await firstOf(clock, ways, isTurnedAway);
  }

  /** `topics`: null for all. Throws Fault "network", and BrokerRefused. */
  async askMetadata(
    topics: readonly { name: string }[] | null,
    allowAutoTopicCreation = false,
    avoided?: Address,
  ): Promise<MetadataAnswer> {
    this.#failingSinceMs ??= this.#options.clock.monotonic();
    try {
      const link = await this.link(avoided);
      const answer = await this.#ask(link, topics, allowAutoTopicCreation);
      if (this.#options.identity.observe(link, answer.clusterId)) this.#startOver();
      this.#failingSinceMs = undefined;
      this.#isAstray = false;
      return answer;
    } catch (error) {
      throw this.#failed(error);
    }
  }

  async #ask(
    link: Link,
    topics: readonly { name: string }[] | null,
    allowAutoTopicCreation: boolean,
  ): Promise<MetadataAnswer> {
    if (this.#options.ofControllers) return await askControllers(link);
    if (link.versionOf(Metadata) === undefined) throw noBroker(link);
    const answer = await link.ask(Metadata, (version) => ({
      topics,
      // Before version 4, the broker's auto.create.topics.enable decides alone.
      ...(version < 4 ? {} : { allowAutoTopicCreation }),
    }));
    throwIfRefused(answer.errorCode);
    return answer;
  }

  /** Returns what to throw. */
  #failed(error: unknown): unknown {
    const { clock, rebootstrapMs } = this.#options;
    const now = clock.monotonic();
    const isSentAway = error instanceof BrokerRefused && error.error === "REBOOTSTRAP_REQUIRED";
    if (!isSentAway && now - (this.#failingSinceMs ?? now) < rebootstrapMs) return error;
    this.#failingSinceMs = undefined;
    this.#isAstray = true;
    this.#startOver();
    // With other nodes, the same request may succeed.
    return isSentAway ? new Fault("network", error.message, { cause: error }) : error;
  }

  #startOver(): void {
    this.#options.onRebootstrap();
    this.#options.links.closeAll();
  }

  #candidates(): Address[] {
    const { nodes, random } = this.#options;
    const known = shuffled([...nodes()], random);
    const first = this.#isAstray ? 0 : KNOWN_FIRST;
    const all = [
      ...known.slice(0, first),
      ...shuffled(this.#bootstrap, random),
      ...known.slice(first),
      // An address that is in both lists counts as a bootstrap address, which any node may have.
      ...this.#bootstrap,
    ];
    return [...new Map(all.map((address) => [addressText(address), address])).values()];
  }
}

/** The source of the addresses may be out of reach for a while, as brokers may be. */
async function askedFor(bootstrap: () => Promise<readonly Address[]>): Promise<readonly Address[]> {
  try {
    return await bootstrap();
  } catch (cause) {
    throw new Fault("network", `Cannot get the bootstrap servers: ${reason(cause)}`, { cause });
  }
}

function without(avoided: Address | undefined, addresses: Address[]): Address[] {
  if (avoided === undefined) return addresses;
  const others = addresses.filter((address) => addressText(address) !== addressText(avoided));
  return others.length > 0 ? others : addresses;
}

function shuffled<T>(items: readonly T[], random: Random): T[] {
  const left = [...items];
  return items.map(() => left.splice(random.below(left.length), 1)[0] as T);
}
