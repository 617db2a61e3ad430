// Runs the steps of "Migrate under Strimzi" in docs/start/migrate.md on the cluster `shop`.

import { VERSION } from "@odradek/base/version";
import * as assert from "uvu/assert";
import { blocksOf, runBlocks, type ShellResult } from "../../../../harness/page_session.ts";

/** The chapter's code blocks, in order. */
const STEPS = ["start", "functions", "check", "migrate", "rollBack", "finish"] as const;
export type Step = (typeof STEPS)[number];

export interface GuideOptions {
  /** The shell's working directory. */
  readonly folder: string;
  readonly namespace: string;
  readonly image: string;
  readonly environment: Readonly<Record<string, string>>;
}

export class Guide {
  readonly #options: GuideOptions;

  constructor(options: GuideOptions) {
    this.#options = options;
  }

  /** Asserts that the step succeeds, and prints what the guide shows. */
  async follow(step: Step): Promise<void> {
    const { code, output, missing } = await this.run(step);
    assert.equal([code, missing], [0, []], output);
  }

  async run(step: Step): Promise<ShellResult> {
    const { folder, namespace, image, environment } = this.#options;
    const all = await blocksOf("docs/start/migrate.md", "Migrate under Strimzi");
    assert.is(all.length, STEPS.length, "the number of code blocks");
    const blocks = all.filter((_, i) => STEPS[i] === "functions" || STEPS[i] === step);
    const replaced = new Map([
      [`registry.example.com/odradek:${VERSION}`, image],
      ["-n kafka", `-n ${namespace}`],
      [".kafka.svc", `.${namespace}.svc`],
      ["my-cluster", "shop"],
      // The guide waits indefinitely for a healthy cluster. Under `set -e` this ends the shell.
      ["do sleep 5;", "do ((++attempts < 20)); sleep 5;"],
    ]);
    return await runBlocks(blocks, { folder, replaced, environment });
  }
}
