// Follows docs/start/migrate.md: replaces the node that `odradek migrate status` names, once it
// reports that this is safe. It can also kill nodes of both kinds in between.

import type { Cluster } from "@odradek/client";
import type { MigrationStatus } from "@odradek/operations/migrate/status";
import type { TestCluster } from "../harness/cluster.ts";
import { ODRADEK, type Software } from "../harness/software.ts";
import { pause, untilClear } from "../harness/wait.ts";
import type { Soak } from "../soak/soak.ts";
import { migrateStatus } from "./commands.ts";
import type { MigrationLoad } from "./load.ts";

export interface MigrationOptions {
  readonly soak: Soak;
  readonly cluster: Cluster;
  readonly nodes: TestCluster;
  readonly load: MigrationLoad;
  /** Stops a node that is replaced. */
  readonly signal: "TERM" | "KILL";
}

/** Longer than `broker.session.timeout.ms`, so that some killed nodes are fenced and some not. */
const DOWN_MS_MAX = 12_000;
const UP_MS_MAX = 10_000;
/** How long after an election the former leader may still deliver records. */
const ELECTION_MS = 2000;

export class Migration {
  readonly kills = { origin: 0, current: 0 };
  readonly #options: MigrationOptions;

  constructor(options: MigrationOptions) {
    this.#options = options;
  }

  /** Returns false if all nodes already run `target`. */
  async replaceNext(target: Software): Promise<boolean> {
    const { soak, nodes, signal } = this.#options;
    const status = await this.#untilSafe(target);
    const next = nodes.origin.kind === "kafka" ? status.next : this.#nextOf(status, target);
    if (next === null) return false;
    const isActive = status.nodes.some((node) => node.id === next && node.isActiveController);
    const name = `node ${next}${isActive ? ", the active controller," : ""}`;
    soak.log(`${name} moves to ${target.name}`);
    await this.#restart(next, { signal, program: target, downMs: 0 });
    return true;
  }

  /** Kills a random node of each program in turn, at least one of each. */
  async killAtRandom(durationMs: number): Promise<void> {
    const { soak, nodes } = this.#options;
    const endMs = soak.elapsedMs + durationMs;
    do {
      for (const program of [ODRADEK, nodes.origin]) {
        await pause(soak.random.below(UP_MS_MAX));
        const candidates = nodes.ids.filter((id) => nodes.softwareOf(id) === program);
        const id = candidates[soak.random.below(candidates.length)] as number;
        const downMs = soak.random.below(DOWN_MS_MAX);
        soak.log(`node ${id} (${program.name}) is killed for ${downMs} ms`);
        await this.#restart(id, { signal: "KILL", program, downMs });
        this.kills[program === ODRADEK ? "current" : "origin"]++;
      }
    } while (soak.elapsedMs < endMs);
  }

  /** Waits until every application has made progress. */
  async untilProgress(): Promise<void> {
    const { load } = this.#options;
    const before = load.counts();
    await untilClear("the load", () => {
      const stalled = [...load.counts()].filter(([name, count]) => count === before.get(name));
      return stalled.length === 0 ? undefined : `no new ${stalled.map(([name]) => name)}`;
    });
  }

  async #restart(
    id: number,
    options: { signal: "TERM" | "KILL"; program: Software; downMs: number },
  ): Promise<void> {
    const { nodes, load, cluster } = this.#options;
    await load.movingLeaders(async () => {
      await (options.signal === "TERM" ? nodes.stop(id) : nodes.kill(id));
      await pause(options.downMs);
      await nodes.start(id, options.program);
      await this.#untilSafe(options.program);
      await cluster.admin.electLeaders("preferred", "all");
      await pause(ELECTION_MS);
    });
    await this.#changeMetadata();
    await this.untilProgress();
  }

  /** Exercises forwarding to the active controller, and makes the metadata log grow. */
  async #changeMetadata(): Promise<void> {
    const { soak, cluster } = this.#options;
    const name = `short-lived-${Math.round(soak.elapsedMs)}`;
    const created = await cluster.admin.createTopics([{ name, partitions: 1 }]);
    const change = { type: "topic", name, set: { "retention.ms": "60000" } } as const;
    const changed = await cluster.admin.alterConfigs([change]);
    const deleted = await cluster.admin.deleteTopics([name]);
    for (const outcome of [...created.values(), ...changed.values(), ...deleted.values()]) {
      if (outcome instanceof Error) soak.fail(`admin request for ${name}: ${outcome.message}`);
    }
  }

  async #untilSafe(target: Software): Promise<MigrationStatus> {
    const { soak, nodes } = this.#options;
    const args = ["--bootstrap-server", nodes.addresses, "--to", target.kind];
    let status!: MigrationStatus;
    await untilClear("odradek migrate status", async () => {
      status = await migrateStatus(...args);
      return status.isSafe ? undefined : status.reasons.join("; ");
    });
    for (const { id, software } of status.nodes) {
      const expected = nodes.softwareOf(id).kind;
      if (software === expected) continue;
      soak.fail(`migrate status shows ${software} on node ${id}, not ${expected}`);
    }
    return status;
  }

  /** The order of an upgrade: `migrate status` does not distinguish releases of Odradek. */
  #nextOf(status: MigrationStatus, target: Software): number | null {
    const pending = status.nodes.filter(({ id }) => this.#options.nodes.softwareOf(id) !== target);
    return (
      (pending.find(({ isActiveController }) => !isActiveController) ?? pending[0])?.id ?? null
    );
  }
}
