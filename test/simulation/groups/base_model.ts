// What the simulations of groups and of queues have in common: time, the end of the faults, event
// counts, and the checks that do not depend on the protocol.

import { sleep } from "@odradek/base";
import { Counts } from "../run/counts.ts";
import type { Outcome } from "../run/outcome.ts";
import type { World } from "../world/world.ts";
import type { Nodes } from "./nodes.ts";

export const POLL_MS = 500;

type Amounts = Pick<Outcome, "faults" | "acknowledged" | "read" | "starts">;

export abstract class BaseModel<Event extends string> {
  readonly world: World;
  readonly coverage: Counts<Event>;
  abstract readonly nodes: Nodes;
  /** The limit for each step of the recovery. */
  protected abstract readonly stepMsMax: number;
  readonly #faulting = new AbortController();

  constructor(world: World, events: readonly Event[]) {
    this.world = world;
    this.coverage = new Counts(events);
  }

  /** Monotonic ms. */
  get now(): number {
    return this.world.clock.monotonic();
  }

  /** Aborts when the faults end. */
  get faultsEnd(): AbortSignal {
    return this.#faulting.signal;
  }

  get hasFaults(): boolean {
    return !this.faultsEnd.aborted;
  }

  endFaults(): void {
    this.#faulting.abort();
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.world.clock, ms);
  }

  /** Counts an event and adds it to the transcript. */
  note(actor: string, event: Event, detail?: string): void {
    this.coverage.count(event);
    this.world.transcript.note(actor, event, detail);
  }

  /** Polls until there is a result other than false or undefined. */
  async until<T>(what: string, poll: () => Promise<T | undefined> | T): Promise<T> {
    const { world, stepMsMax } = this;
    const timer = world.clock.schedule(stepMsMax, () =>
      world.fail("liveness", `Timed out after ${stepMsMax} ms: ${what}`),
    );
    for (; ; await this.sleep(POLL_MS)) {
      const result = await poll();
      if (result === undefined || result === false) continue;
      timer.cancel();
      return result;
    }
  }

  checkBugs(): void {
    for (const { name, running } of this.nodes.machines) {
      const bugs = running?.bugs() ?? 0;
      this.world.expect(bugs === 0, "no_bugs", () => `${bugs} requests to ${name} have hit a bug`);
    }
  }

  outcome(seed: number, amounts: Amounts): Outcome {
    const { violation } = this.world;
    return {
      seed,
      simulatedMs: this.now,
      ...amounts,
      powerLosses: this.nodes.machines.reduce((sum, { powerLosses }) => sum + powerLosses, 0),
      coverage: this.coverage.all,
      failure: violation && { checker: violation.checker, message: violation.message },
    };
  }
}
