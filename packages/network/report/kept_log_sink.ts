// Writes the server log of one run into files of about 1 MB, and removes the oldest ones.

import { close, closeSync, constants, open, openSync, write, writeSync } from "node:fs";
import { rm } from "node:fs/promises";
import { promisify } from "node:util";
import { FILE_MODE } from "@odradek/base/file_modes";
import type { LineSink } from "../output/queue_writer.ts";
import { KEPT_BYTES, keptLogName } from "./kept_log_files.ts";

const openAsync = promisify(open);
const writeAsync = promisify(write);

/** Complete files that are kept, in addition to the one being written. */
const PIECES = 4;
const PIECE_BYTES = KEPT_BYTES / PIECES;
const FLAGS = constants.O_WRONLY | constants.O_CREAT;
const LINE_BREAK = 0x0a;

interface Position {
  readonly piece: number;
  readonly offset: number;
}

export class KeptLogSink implements LineSink {
  readonly isPositional = true;
  readonly #directory: string;
  readonly #run: number;
  #next: Position = { piece: 0, offset: 0 };
  #file: { readonly piece: number; readonly fd: number } | undefined;

  constructor(directory: string, run: number) {
    this.#directory = directory;
    this.#run = run;
  }

  async write(bytes: Uint8Array): Promise<number> {
    const at = this.#next;
    const { piece, offset } = at;
    if (this.#file?.piece !== piece) {
      const fd = await openAsync(this.#path(piece), FLAGS, FILE_MODE);
      if (this.#file !== undefined) close(this.#file.fd, () => undefined);
      this.#file = { piece, fd };
      if (piece > PIECES) await rm(this.#path(piece - PIECES - 1), { force: true });
    }
    const length = lengthFor(at, bytes);
    const { bytesWritten } = await writeAsync(this.#file.fd, bytes, 0, length, offset);
    // Otherwise `writeSync` has written the same bytes in the meantime.
    if (this.#next === at) this.#advance(bytes, bytesWritten);
    return bytesWritten;
  }

  writeSync(bytes: Uint8Array): number {
    const at = this.#next;
    const fd = openSync(this.#path(at.piece), FLAGS, FILE_MODE);
    try {
      const count = writeSync(fd, bytes, 0, lengthFor(at, bytes), at.offset);
      this.#advance(bytes, count);
      return count;
    } finally {
      closeSync(fd);
    }
  }

  #advance(bytes: Uint8Array, count: number): void {
    const { piece } = this.#next;
    const offset = this.#next.offset + count;
    const isFull = offset >= PIECE_BYTES && bytes[count - 1] === LINE_BREAK;
    this.#next = isFull ? { piece: piece + 1, offset: 0 } : { piece, offset };
  }

  #path(piece: number): string {
    return `${this.#directory}/${keptLogName({ run: this.#run, piece })}`;
  }
}

/** A file ends with the line that fills it. */
function lengthFor({ offset }: Position, bytes: Uint8Array): number {
  const end = bytes.indexOf(LINE_BREAK, Math.max(0, PIECE_BYTES - offset - 1));
  return end < 0 ? bytes.length : end + 1;
}
