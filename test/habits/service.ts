// An application that reads the stage's topic with one API.

import * as assert from "uvu/assert";
import type { Api, Reader, Usage } from "./apis.ts";
import type { Application } from "./application.ts";
import { INPUT, type Stage } from "./stage.ts";

export interface ServiceOptions extends Partial<Pick<Usage, "topic" | "reset">> {
  /** The record counts as completed when this has returned or resolved. */
  readonly work?: (value: number, app: Application, context?: { signal: AbortSignal }) => unknown;
}

export class Service {
  readonly app: Application;
  readonly reader: Reader;
  readonly stopping = new AbortController();
  /** "running", "stopped", or the error that has ended the reading. */
  state: unknown = "running";
  calls = 0;
  readonly #stage: Stage;

  constructor(
    stage: Stage,
    api: Api,
    { work, topic = INPUT, reset = "earliest" }: ServiceOptions = {},
  ) {
    const app = stage.launch();
    const handle: Usage["handle"] = (value, context) => {
      this.calls++;
      const complete = (): unknown => app.isAlive && stage.done.push(value);
      const result = work?.(value, app, context);
      return result instanceof Promise ? result.then(complete) : complete();
    };
    this.app = app;
    this.#stage = stage;
    this.reader = api.start(app, { topic, reset, handle, signal: this.stopping.signal });
    this.reader.running.then(
      () => (this.state = "stopped"),
      (error: unknown) => (this.state = error),
    );
  }

  /** Passes if the API has no `health`. */
  expectHealth(...expected: readonly string[]): void {
    const health = this.reader.owner?.health;
    assert.ok(health === undefined || expected.includes(health), `health is ${health}`);
  }

  /** Returns the final state, which must come within 3 s. */
  async ended(): Promise<unknown> {
    const tookMs = await this.#stage.scenario.until(() => this.state !== "running");
    assert.ok(tookMs <= 3000, `ended after ${tookMs} ms`);
    return this.state;
  }

  /** Closes the cluster. Then no handler may start, and no timer may keep the process alive. */
  async expectExit(): Promise<void> {
    const { app, calls } = this;
    await app.kafka.close();
    await this.#stage.scenario.sleep(1500);
    assert.equal({ calls: this.calls, timers: app.timers.size }, { calls, timers: 0 });
  }
}
