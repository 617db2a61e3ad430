// Asks what a group has committed whose members commit by themselves.

import type { Admin } from "@odradek/client";
import { pause } from "../../harness/wait.ts";
import type { HistoryRecorder } from "../../history/recorder.ts";
import { type Client, GROUPS } from "./workload.ts";

const LOOK_MS = 250;

export class CommitWatch implements Client {
  readonly #admin: Admin;
  readonly #history: HistoryRecorder;
  readonly #running: Promise<void>;
  #isStopping = false;

  constructor(admin: Admin, history: HistoryRecorder) {
    this.#admin = admin;
    this.#history = history;
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#running;
  }

  async #run(): Promise<void> {
    const asking = { process: "watch", op: "committed", group: GROUPS.run } as const;
    while (!this.#isStopping) {
      this.#history.add({ ...asking, type: "invoke" });
      const committed = await this.#admin.listGroupOffsets(GROUPS.run);
      const offsets = committed.map(
        ({ topic, partition, offset }) => [topic, partition, offset] as const,
      );
      this.#history.add({ ...asking, type: "ok", offsets });
      await pause(LOOK_MS);
    }
  }
}
