// Follows docs/start/migrate.md: replaces the node that `odradek migrate status` names, once it
// reports that this is safe. It can also kill nodes of both kinds in between.

import type { MigrationStatus } from "@odradek/operations/migrate/status";
import { ODRADEK, type Software } from "../../../harness/software.ts";
import { pause, untilClear } from "../../../harness/wait.ts";
import { migrateStatus } from "../../../migration/commands.ts";
import { type Fault, forMs, inject } from "../../faults/fault.ts";
import { kill } from "../../faults/processes.ts";
import { node } from "../../faults/victims.ts";
import type { Run } from "../../run.ts";
import { connectTo, type ProcessSite } from "../../site.ts";

/** Longer than `broker.session.timeout.ms`, so that some killed nodes are fenced and some not. */
const DOWN_MS_MAX = 12_000;
const UP_MS_MAX = 10_000;
/** How long after an election the former leader may still deliver records. */
const ELECTION_MS = 2000;

export class Replacements {
  readonly #run: Run<ProcessSite>;
  readonly #signal: "TERM" | "KILL";

  /** `signal` stops a node that is replaced. */
  constructor(run: Run<ProcessSite>, signal: "TERM" | "KILL") {
    [this.#run, this.#signal] = [run, signal];
  }

  /** Returns false if all nodes already run `target`. */
  async next(target: Software): Promise<boolean> {
    const { nodes } = this.#run.deployment;
    const status = await this.#untilSafe(target);
    const id = nodes.origin.kind === "kafka" ? status.next : this.#nextOf(status, target);
    if (id === null) return false;
    const isActive = status.nodes.some((one) => one.id === id && one.isActiveController);
    const what = `node ${id}${isActive ? ", the active controller," : ""} moves to ${target.name}`;
    const replace: Fault<ProcessSite> = async () => {
      await (this.#signal === "TERM" ? nodes.stop(id) : nodes.kill(id));
      return { what, heal: () => nodes.start(id, target) };
    };
    await this.#restart(replace, target, 0);
    return true;
  }

  /** Kills a random node of each program in turn, until the time is over. */
  async killAtRandom(durationMs: number): Promise<void> {
    const run = this.#run;
    const { nodes } = run.deployment;
    for (const endMs = run.elapsedMs + durationMs; run.elapsedMs < endMs;) {
      for (const program of [ODRADEK, nodes.origin]) {
        await pause(run.random.below(UP_MS_MAX));
        const candidates = nodes.ids.filter((id) => nodes.softwareOf(id) === program);
        const id = candidates[run.random.below(candidates.length)] as number;
        await this.#restart(kill(node(id)), program, run.random.below(DOWN_MS_MAX));
      }
    }
  }

  async #restart(fault: Fault<ProcessSite>, program: Software, downMs: number): Promise<void> {
    const run = this.#run;
    // `migrate status` waits for the replicas, as it does for an operator.
    await inject(run, fault, { hold: forMs(downMs), inSyncMsMax: false });
    await this.#untilSafe(program);
    await using cluster = connectTo(run.site.operator);
    await cluster.admin.electLeaders("preferred", "all");
    await pause(ELECTION_MS);
    await this.#changeMetadata();
    await run.untilProgress();
  }

  /** Exercises forwarding to the active controller, and makes the metadata log grow. */
  async #changeMetadata(): Promise<void> {
    const run = this.#run;
    await using cluster = connectTo({ addresses: run.site.operator.addresses });
    const name = `short-lived-${Math.round(run.elapsedMs)}`;
    const created = await cluster.admin.createTopics([{ name, partitions: 1 }]);
    const change = { type: "topic", name, set: { "retention.ms": "60000" } } as const;
    const changed = await cluster.admin.alterConfigs([change]);
    const deleted = await cluster.admin.deleteTopics([name]);
    for (const outcome of [...created.values(), ...changed.values(), ...deleted.values()]) {
      if (outcome instanceof Error) run.fail(`admin request for ${name}: ${outcome.message}`);
    }
  }

  async #untilSafe(target: Software): Promise<MigrationStatus> {
    const { nodes } = this.#run.deployment;
    const args = ["--bootstrap-server", nodes.addresses, "--to", target.kind];
    let status!: MigrationStatus;
    await untilClear("odradek migrate status", async () => {
      status = await migrateStatus(...args);
      return status.isSafe ? undefined : status.reasons.join("; ");
    });
    for (const { id, software } of status.nodes) {
      const expected = nodes.softwareOf(id).kind;
      if (software === expected) continue;
      this.#run.fail(`migrate status shows ${software} on node ${id}, not ${expected}`);
    }
    return status;
  }

  /** The order of an upgrade: `migrate status` does not distinguish releases of Odradek. */
  #nextOf(status: MigrationStatus, target: Software): number | null {
    const { nodes } = this.#run.deployment;
    const pending = status.nodes.filter(({ id }) => nodes.softwareOf(id) !== target);
    return (
      (pending.find(({ isActiveController }) => !isActiveController) ?? pending[0])?.id ?? null
    );
  }
}
