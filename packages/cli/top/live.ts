// The interactive `top`: it samples in a loop, and redraws after a sample, a key or a resize.

import { stripVTControlCharacters } from "node:util";
import { Fault, sleep } from "@odradek/base";
import { onOneLine } from "@odradek/base/texts/one_line";
import { BrokerRefused, type Cluster } from "@odradek/client";
import { SORT_KEYS, type SortKey, sortedSample } from "@odradek/operations/top/order";
import { type TopSample, TopSampler } from "@odradek/operations/top/sample";
import { failureText } from "../failure_text.ts";
import { printable } from "../printable.ts";
import type { Terminal } from "../terminal.ts";
import { frameLines, tablesOf, VIEWS, type View } from "./frame.ts";
import { Screen } from "./screen.ts";

export interface TopSettings {
  readonly view: View;
  readonly sort: SortKey;
  readonly windowMs: number;
  /** Rows per table. */
  readonly limit: number;
}

/** In raw mode, Ctrl-C and Ctrl-D arrive as characters. */
const QUIT_KEYS = ["q", "\x03", "\x04"];

/** Runs until the user quits. An unreachable cluster is shown, and retried. */
export async function runLive(
  cluster: Cluster,
  terminal: Terminal,
  settings: TopSettings,
): Promise<void> {
  const { clock } = cluster;
  const { windowMs } = settings;
  using display = new Display(terminal, settings);
  using sampler = new TopSampler(cluster);
  const signal = AbortSignal.any([terminal.interruption(), display.quit]);
  while (!signal.aborted) {
    const startMs = clock.monotonic();
    try {
      const withGroups = tablesOf(display.view).includes("groups");
      display.show(await sampler.sample({ windowMs, withGroups, signal }));
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof Fault || error instanceof BrokerRefused)) throw error;
      display.showProblem(failureText(error));
    }
    // A sample returns early if no broker responds.
    await sleep(clock, startMs + windowMs - clock.monotonic(), signal).catch(() => undefined);
  }
}

class Display implements Disposable {
  view: View;
  readonly #quit = new AbortController();
  readonly #terminal: Terminal;
  readonly #limit: number;
  readonly #screen: Screen;
  #sort: SortKey;
  #sample: TopSample | undefined;
  #problem: string | undefined;

  constructor(terminal: Terminal, { view, sort, limit }: TopSettings) {
    this.view = view;
    this.#sort = sort;
    this.#limit = limit;
    this.#terminal = terminal;
    this.#screen = new Screen(process, {
      key: (key) => this.#onKey(key),
      resize: () => this.#draw(),
    });
    this.#draw();
  }

  get quit(): AbortSignal {
    return this.#quit.signal;
  }

  show(sample: TopSample): void {
    this.#sample = sortedSample(sample, this.#sort);
    this.#problem = undefined;
    this.#draw();
  }

  /** The last sample stays visible, with its time. */
  showProblem(problem: string): void {
    this.#problem = onOneLine(problem);
    this.#draw();
  }

  [Symbol.dispose](): void {
    this.#screen[Symbol.dispose]();
  }

  #onKey(key: string): void {
    if (QUIT_KEYS.includes(key)) return this.#quit.abort();
    this.view = VIEWS.find((view) => view.startsWith(key)) ?? this.view;
    if (key === "s") {
      this.#sort = SORT_KEYS[SORT_KEYS.indexOf(this.#sort) + 1] ?? "rate";
      this.#sample &&= sortedSample(this.#sample, this.#sort);
    }
    this.#draw();
  }

  #draw(): void {
    const { paint } = this.#terminal;
    const { view } = this;
    const { width, height } = this.#screen;
    const sample = view === "groups" && !this.#sample?.groups ? undefined : this.#sample;
    const lines = this.#problem === undefined ? [] : [paint("bad", `Retrying: ${this.#problem}`)];
    const options = { view, width, paint, height: height - 1 - lines.length, limit: this.#limit };
    lines.push(...(sample === undefined ? ["Measuring…"] : frameLines(sample, options)));
    const keys = VIEWS.map((one) => (one === view ? paint("title", `[${one}]`) : one));
    const help = `First letter: ${keys.join(" ")}, sort (${this.#sort}), quit`;
    const fits = stripVTControlCharacters(printable(help)).length <= width;
    const letters = VIEWS.map((one) => one[0]).join(" ");
    lines[height - 1] = fits ? help : `q quit, s sort (${this.#sort}), views: ${letters}`;
    this.#screen.draw(lines.map(printable));
  }
}
