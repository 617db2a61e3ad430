// Groups that read and commit in both clusters. None may be beyond a record that it has not read
// in either, unless a command has warned of it. They read the logs directly, which costs little.

import { Fault, type Random } from "@odradek/base";
import type { Replica } from "@odradek/broker/replica/replica";
import { BrokerRefused, unwrap } from "@odradek/client";
import { textsIn } from "@odradek/log/testing/batches";
import { RESET_REMEDY } from "@odradek/operations/mirroring/rewind";
import * as assert from "uvu/assert";
import { batchesOf, type Site } from "../mirroring/site.ts";
import { between, oneOf } from "../workload/chances.ts";
import { DISPOSABLE, TOPIC_NAMES } from "./writers.ts";

/** The first link and its reversals do not copy these groups. */
export const LOCAL_GROUPS = "local-.*";

interface Group {
  readonly id: string;
  readonly readsAt: (site: Site, leader: Replica) => boolean;
  readonly read: Set<string | null>;
  /** The highest offset that it has tried to commit. */
  highest: number;
  /** It may have skipped records below this offset. */
  excusedTo: number;
}

export class Readers {
  commits = 0;
  /** Offsets make a resync need its flag, so the other topics have no groups. */
  readonly #topic: string;
  readonly #sites: readonly [Site, Site];
  readonly #random: Random;
  readonly #groups: readonly Group[];
  readonly #running: Promise<unknown>;
  /** The highest log start of either cluster. A group that reads there skips what precedes it. */
  #deletedTo = 0;
  #isRunning = true;

  constructor(sites: readonly [Site, Site]) {
    const { world } = sites[0];
    this.#sites = sites;
    this.#random = world.chance();
    this.#topic = oneOf(this.#random, TOPIC_NAMES);
    const rules: Record<string, Group["readsAt"]> = {
      "at-primary": (_, { origin }) => origin !== "mirror",
      roaming: () => true,
      "local-a": ({ name }) => name === "a",
      "local-b": ({ name }) => name === "b",
    };
    this.#groups = Object.entries(rules).map(([id, readsAt]) => {
      return { id, readsAt, read: new Set(), highest: 0, excusedTo: 0 };
    });
    const loops = sites.map((site) => this.#repeat(site));
    this.#running = Promise.all(loops).catch((error) => world.fail("no_bugs", error.stack));
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await this.#running;
  }

  /** Takes a warning of a plan or a command. One about unchecked groups may name none. */
  warn(message: string): void {
    if (!message.includes(RESET_REMEDY) && !message.includes("skip records")) return;
    const named = this.#groups.filter(({ id }) => message.includes(id));
    const isComplete = named.length > 0 && !message.includes("possibly others");
    for (const group of isComplete ? named : this.#groups) group.excusedTo = group.highest;
  }

  async assertNoneSkipped(): Promise<void> {
    for (const site of this.#sites) this.#noteStart(site.leader(this.#topic));
    for (const site of this.#sites) {
      const records = await recordsOf(site.leader(this.#topic));
      for (const { id, read, excusedTo } of this.#groups) {
        const to = await committedOffset(site, id);
        const from = Math.max(excusedTo, this.#deletedTo);
        const skipped = records.filter(([at, value]) => at >= from && at < to && !read.has(value));
        assert.is(
          skipped.length,
          0,
          `Group ${id} at ${to} in ${site.name} skips ${skipped.join(" ")}`,
        );
      }
    }
  }

  async #repeat(site: Site): Promise<void> {
    while (this.#isRunning) {
      await site.pass(between(this.#random, 500, 4000));
      await this.#poll(site).catch((error: unknown) => {
        if (!(error instanceof Fault || error instanceof BrokerRefused)) throw error;
      });
    }
  }

  async #poll(site: Site): Promise<void> {
    const topic = this.#topic;
    const leader = site.replicas(topic).find((one) => one.isLeader && one.partition === 0);
    // The manual requires the consumers of an old primary to stop for a switch.
    if (leader === undefined || leader.config.isFenced) return;
    const { leaderEpoch, highWatermark: offset } = leader;
    const isCurrent = (): boolean =>
      site.replicas(topic).includes(leader) &&
      leader.isLeader &&
      leader.leaderEpoch === leaderEpoch;
    const group = oneOf(
      this.#random,
      this.#groups.filter((one) => one.readsAt(site, leader)),
    );
    const from = await committedOffset(site, group.id);
    if (from >= offset || !isCurrent()) return;
    // A read never ends if its node crashes.
    const records = await Promise.race([recordsOf(leader), site.pass(1000)]);
    if (!records || !isCurrent()) return;
    this.#noteStart(leader);
    for (const [at, value] of records) if (at >= from && at < offset) group.read.add(value);
    group.highest = Math.max(group.highest, offset);
    try {
      (await site.admin.alterGroupOffsets(group.id, [{ topic, partition: 0, offset }])).forEach(
        unwrap,
      );
      this.commits++;
    } finally {
      // A commit that was in flight during a fence is that of a consumer which has not stopped.
      if (!isCurrent()) group.excusedTo = Math.max(group.excusedTo, offset);
    }
  }

  #noteStart({ log }: Replica): void {
    this.#deletedTo = Math.max(this.#deletedTo, log.logStartOffset);
  }
}

async function committedOffset({ admin }: Site, groupId: string): Promise<number> {
  return (await admin.listGroupOffsets(groupId))[0]?.offset ?? 0;
}

async function recordsOf(leader: Replica) {
  return (await batchesOf(leader))
    .flatMap(({ bytes, isControl }) => (isControl ? [] : textsIn(bytes)))
    .filter(([, value]) => value !== DISPOSABLE);
}
