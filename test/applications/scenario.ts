// Takes applications through the same faults on one cluster. One that fails leaves the scenario,
// and the others continue.

import { doesNotMatch } from "node:assert/strict";
import type { TestCluster } from "../harness/cluster.ts";
import { textOf } from "../harness/commands.ts";
import { untilHealthy } from "../harness/health.ts";
import { supervise } from "../harness/supervisor.ts";
import type { Verdicts } from "../harness/verdicts.ts";
import { pause } from "../harness/wait.ts";
import type { Application, Pipeline } from "./application.ts";
import { deliveryProblems, Flow } from "./flow.ts";
import { grantProblems, manifestAcls } from "./grants.ts";
import { PASSWORD, type Trial } from "./trial.ts";

/** Input flows for this long before a kill, so that transactions are open. */
const LOAD_MS = 3000;
const LOG_TAIL_LENGTH = 3000;

interface Member {
  readonly application: Application;
  readonly trial: Trial;
  readonly flow: Flow;
}

export class Scenario {
  readonly #nodes: TestCluster;
  readonly #verdicts: Verdicts;
  readonly #members = new Set<Member>();

  constructor(nodes: TestCluster, verdicts: Verdicts) {
    this.#nodes = nodes;
    this.#verdicts = verdicts;
  }

  /** Creates the application's user and ACLs, starts it, and waits for its first output. */
  async add(
    application: Application,
    trial: Trial,
    start: (trial: Trial) => Promise<Pipeline>,
  ): Promise<void> {
    const { name, grants } = application;
    const manifest = { users: [{ name, password: PASSWORD }], acls: manifestAcls(name, grants) };
    await this.#execute("apply", "-f", trial.write("user.yaml", JSON.stringify(manifest)));
    await this.#attempt("starts", trial, async () => {
      const flow = new Flow(trial, await start(trial));
      await flow.catchUp();
      this.#members.add({ application, trial, flow });
    });
  }

  async run(): Promise<void> {
    // Killing every node in turn includes each coordinator and the active controller.
    const steps = [
      ...this.#nodes.ids.map((id) => () => this.#kill(id)),
      () => this.#rollingRestart(),
      () => this.#outage(),
      () => this.#verify(),
    ];
    for (const step of steps) if (this.#members.size > 0) await step();
  }

  async #kill(id: number): Promise<void> {
    const killed = pause(LOAD_MS).then(() => this.#nodes.kill(id));
    await this.#survive(`works while node ${id} is dead`, killed);
    await this.#recover();
  }

  async #rollingRestart(): Promise<void> {
    using supervisor = supervise(this.#nodes);
    const restart = this.#execute("rolling-restart", "--run", supervisor.command("restart"));
    await this.#survive("works through a rolling restart", restart);
    await supervisor.idle();
  }

  async #outage(): Promise<void> {
    await this.#each("is ready for an outage", async ({ flow }) => {
      if (flow.pipeline.suspend) await flow.sendDuring(flow.pipeline.suspend());
    });
    await this.#nodes.killAll();
    await this.#recover();
    await this.#each("continues after all nodes were killed", async ({ flow }) => {
      await flow.pipeline.resume?.();
      await flow.catchUp();
    });
  }

  #verify(): Promise<void> {
    return this.#each("passes its own checks", async ({ application, flow }) => {
      const { name, delivery, grants } = application;
      await flow.pipeline.verify?.(flow.count);
      const received = await flow.received();
      this.#verdicts.none(
        `${name} delivers ${delivery} (${flow.count} in, ${received.length} out)`,
        deliveryProblems(received, flow.count, delivery),
      );
      const log = this.#nodes.ids.map((id) => this.#nodes.logOf(id)).join("");
      this.#verdicts.none(`${name} uses exactly its ACLs`, grantProblems(name, grants, log));
    });
  }

  async #survive(what: string, fault: Promise<void>): Promise<void> {
    await this.#each(what, async ({ flow }) => {
      await flow.sendDuring(fault);
      await flow.catchUp();
    });
    await fault;
  }

  async #recover(): Promise<void> {
    await this.#nodes.startAll();
    await untilHealthy(this.#nodes, this.#nodes.ids.length);
  }

  async #each(what: string, step: (member: Member) => Promise<void>): Promise<void> {
    const attempts = [...this.#members].map(async (member) => {
      const isPassed = await this.#attempt(what, member.trial, () => step(member));
      if (!isPassed) this.#members.delete(member);
    });
    await Promise.all(attempts);
  }

  async #attempt(what: string, trial: Trial, step: () => Promise<void>): Promise<boolean> {
    const startMs = performance.now();
    try {
      await step();
      const seconds = Math.round((performance.now() - startMs) / 1000);
      this.#verdicts.add(`${trial.name} ${what}`, true, `${seconds} s`);
      return true;
    } catch (error) {
      const log = trial.log.slice(-LOG_TAIL_LENGTH).replaceAll(/^/gm, "     ");
      this.#verdicts.add(`${trial.name} ${what}`, false, `${error}\n${log}`);
      await trial[Symbol.asyncDispose]();
      return false;
    }
  }

  async #execute(...args: string[]): Promise<void> {
    const output = await textOf(...args, "--execute", "--bootstrap-server", this.#nodes.addresses);
    doesNotMatch(output, /^exit \d+$/m);
  }
}
