// A transactional worker does each step once: at read_committed each input
// has one output, whatever was tried, aborted and tried again on the way.

import type { World } from "../world/world.ts";

const NAME = "exactly_once";

export class ExactlyOnce {
  readonly #world: World;
  /** The input of each output that was sent. */
  readonly #inputs = new Map<string, string>();
  /** The output of each input that was read at read_committed. */
  readonly #outputs = new Map<string, string>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Each output is sent once. */
  sent(output: string, input: string): void {
    this.#inputs.set(output, input);
  }

  /** A read_committed consumer was shown an output. */
  read(output: string): void {
    const input = this.#inputs.get(output);
    if (input === undefined) return this.#world.fail(NAME, `${output} was sent by no worker`);
    const known = this.#outputs.get(input);
    this.#outputs.set(input, output);
    this.#world.expect(
      known === undefined || known === output,
      NAME,
      () => `${input} has two outputs: ${known} and ${output}`,
    );
  }

  /** All inputs were worked on, and all outputs read. */
  finish(inputs: readonly string[]): void {
    const missing = inputs.filter((input) => !this.#outputs.has(input));
    this.#world.expect(
      missing.length === 0,
      NAME,
      () => `${missing.length} of ${inputs.length} inputs have no output, for one ${missing[0]}`,
    );
  }
}
