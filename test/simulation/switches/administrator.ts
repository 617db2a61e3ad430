// Runs any mirroring command on either cluster, during faults, interrupted, and two at a time.

import { Fault, type Random, reason } from "@odradek/base";
import { BrokerRefused, OFFSET_TIMES, unwrap } from "@odradek/client";
import { OperationFailed } from "@odradek/operations/operation";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { isBetweenSites, type Site, TOPIC } from "../mirroring/site.ts";
import { between, oneOf } from "../workload/chances.ts";
import { valuesOf } from "./checks.ts";
import { type CommandName, commandsOf, type Invocation } from "./commands.ts";
import { PARTITIONS } from "./writers.ts";

/** Some commands only get far after another one. */
const SEQUENCES: readonly (readonly CommandName[])[] = [
  ["reverse"],
  ["reverse", "reverse"],
  ["reverse", "abort"],
  ["reverse", "unfence"],
  ["failover"],
  ["failover", "reverse"],
  ["failover", "resync"],
  ["promote"],
  ["create", "resync"],
  ["pause", "resume"],
  ["delete", "create"],
  ["resume"],
  ["unfence"],
];
const INTERRUPTED = new OperationFailed("Interrupted");

export class Administrator {
  readonly coverage: Record<string, number> = {};
  /** The values whose last copy the administrator has deleted on purpose. */
  readonly purged = new Set<string>();
  readonly #sites: readonly [Site, Site];
  readonly #random: Random;
  readonly #warn: Invocation["warn"];
  #returnsNothing = false;

  constructor(sites: readonly [Site, Site], warn: Invocation["warn"]) {
    this.#warn = warn;
    this.#sites = sites;
    this.#random = sites[0].world.chance();
    const empty = { records: new Uint8Array(0) };
    for (const site of sites) {
      site.edit(Fetch, async (response) => {
        if (!this.#returnsNothing) return response;
        await site.pass(500);
        const responses = response.responses.map((topic) => {
          return { ...topic, partitions: topic.partitions.map((one) => ({ ...one, ...empty })) };
        });
        return { ...response, responses };
      });
    }
  }

  async act(): Promise<void> {
    if (this.#random.below(15) === 0) return await this.#purge();
    const operators = Array.from({ length: oneOf(this.#random, [1, 1, 2]) }, () => this.#operate());
    await Promise.all([...operators, this.#fail()]);
  }

  /** Most commands go to the cluster that has become a mirror last, as a real operator's do. */
  #pair(): readonly [site: Site, source: Site] {
    const [a, b] = this.#sites;
    const epochOf = (site: Site): number => site.replicas()[0]?.leaderEpoch ?? 0;
    return epochOf(a) > epochOf(b) === this.#random.below(4) > 0 ? [a, b] : [b, a];
  }

  async #operate(): Promise<void> {
    const [[site, source], random] = [this.#pair(), this.#random];
    const { clock, transcript } = site.world;
    for (const name of oneOf(random, SEQUENCES)) {
      await site.pass(between(random, 0, 8000));
      const stopping = new AbortController();
      const limitMs = oneOf(random, [
        random.below(100),
        random.below(10_000),
        60_000,
        60_000,
        60_000,
      ]);
      const timer = clock.schedule(limitMs, () => stopping.abort(INTERRUPTED));
      transcript.note(site.name, "runs", name);
      try {
        await commandsOf({ site, source, random, signal: stopping.signal, warn: this.#warn })[
          name
        ]();
        this.#count(name);
      } catch (error) {
        if (![Fault, BrokerRefused, OperationFailed].some((type) => error instanceof type))
          throw error;
        transcript.note(site.name, `${name} failed`, reason(error));
      }
      timer.cancel();
    }
  }

  /** A cluster of one node would lose records in a power loss. */
  async #fail(): Promise<void> {
    const [site, random] = [oneOf(this.#random, this.#sites), this.#random];
    const { network } = site.world;
    const { machines } = site.nodes;
    await site.pass(between(random, 0, 6000));
    const crash = machines.length > 1 ? "power loss" : "kill";
    const kind = oneOf(random, ["no fault", "partition", "empty responses", crash, "node down"]);
    const lasting = () => site.pass(between(random, 2000, 20_000));
    this.#count(kind);
    const index = random.below(machines.length);
    if (kind === "kill" || kind === "power loss") machines[index]?.crash(kind);
    if (kind === crash || kind === "node down") return await site.restart(index + 1, lasting);
    if (kind === "partition") network.sever(isBetweenSites);
    this.#returnsNothing = kind === "empty responses";
    await lasting();
    this.#returnsNothing = false;
    network.sever(() => false);
  }

  /** Empties a topic while the link is down, so that the other cluster has the only copy. */
  async #purge(): Promise<void> {
    const [other, site] = this.#pair();
    this.#count("purge");
    site.world.network.sever(isBetweenSites);
    await site.pass(oneOf(this.#random, [1000, 10_000]));
    const queries = Array.from({ length: PARTITIONS }, (_, partition) => {
      return { topic: TOPIC, partition, timestamp: OFFSET_TIMES.latest };
    });
    const ends = Array.from(await site.admin.listOffsets(queries), ([query, end]) => {
      return { ...query, offset: unwrap(end).offset };
    });
    const unique = (await valuesOf(site, TOPIC)).difference(await valuesOf(other, TOPIC));
    await site.admin.deleteRecords(ends);
    for (const value of unique.difference(await valuesOf(site, TOPIC))) this.purged.add(value);
    site.world.network.sever(() => false);
    await site.pass(15_000);
  }

  #count(name: string): void {
    this.#sites[0].world.transcript.note("administrator", name);
    this.coverage[name] = (this.coverage[name] ?? 0) + 1;
  }
}
