// The terminal's alternate screen, with single key presses as input.

import type { ReadStream, WriteStream } from "node:tty";
import { stripVTControlCharacters } from "node:util";

/** The alternate screen, without a cursor and without wrapping of long lines (xterm modes). */
const ENTER = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const LEAVE = "\x1b[?7h\x1b[?25h\x1b[?1049l";
/** The size of a terminal that does not report one. */
const [COLUMNS, ROWS] = [80, 24];

export interface ScreenEvents {
  /** A character; escape sequences, such as those of arrow keys, are dropped. */
  readonly key: (key: string) => void;
  readonly resize: () => void;
}

export class Screen implements Disposable {
  readonly #output: WriteStream;
  readonly #input: ReadStream;
  readonly #events: ScreenEvents;

  constructor(streams: { stdout: WriteStream; stdin: ReadStream }, events: ScreenEvents) {
    this.#output = streams.stdout;
    this.#input = streams.stdin;
    this.#events = events;
    this.#output.write(ENTER);
    this.#output.on("resize", events.resize);
    // A crash must not leave the terminal on the alternate screen.
    process.on("exit", this.#leave);
    if (this.#input.isTTY) this.#input.setRawMode(true).on("data", this.#onData);
  }

  get width(): number {
    return this.#output.columns || COLUMNS;
  }

  get height(): number {
    return this.#output.rows || ROWS;
  }

  /** Replaces all lines in one write. Clearing the screen first would flicker. */
  draw(lines: readonly string[]): void {
    const rows = Array.from({ length: this.height }, (_, i) => {
      const line = lines[i] ?? "";
      const text = stripVTControlCharacters(line);
      return `\x1b[${i + 1}H\x1b[K${text.length > this.width ? text.slice(0, this.width) : line}`;
    });
    this.#output.write(rows.join(""));
  }

  [Symbol.dispose](): void {
    this.#output.off("resize", this.#events.resize);
    if (this.#input.isTTY) this.#input.off("data", this.#onData).setRawMode(false).pause();
    process.off("exit", this.#leave);
    this.#leave();
  }

  readonly #leave = (): void => void this.#output.write(LEAVE);

  readonly #onData = (bytes: Buffer): void => {
    const text = bytes.toString();
    if (!text.startsWith("\x1b")) for (const key of text) this.#events.key(key);
  };
}
