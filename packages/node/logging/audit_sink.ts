// Numbers audit events and writes them to files that are named after their first number. A write
// goes to a known position, so a retry after a partial write duplicates nothing.

import { closeSync, constants, createReadStream, openSync, writeSync } from "node:fs";
import { mkdir, open, readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { LineSink } from "@odradek/network/output/queue_writer";

export interface AuditSinkOptions {
  readonly directory: string;
  readonly nodeId: number;
  readonly fileBytesMax: number;
  readonly filesMax: number;
  readonly pruneFailed: (error: unknown) => void;
}

interface AuditPosition {
  /** The number in the file's name. */
  readonly file: number;
  readonly offset: number;
  /** The number of the next event. */
  readonly seq: number;
}

const FLAGS = constants.O_WRONLY | constants.O_CREAT | constants.O_DSYNC | constants.O_NOFOLLOW;
const FILE_MODE = 0o600;
const DIRECTORY_MODE = 0o700;
/** Longer than one write, which a power loss may leave as zeros. */
const TAIL_BYTES = 2 << 20;
const NUMBER_DIGITS = 12;

export class AuditSink implements LineSink {
  readonly isPositional = true;
  /** Events written by this process. */
  written = 0;
  readonly #options: AuditSinkOptions;
  /** Undefined until the directory has been read. */
  #next: AuditPosition | undefined;
  /** Whether the file may have a part of the pending events after `#next`. */
  #isPartial = false;

  constructor(options: AuditSinkOptions) {
    this.#options = options;
  }

  /** `lines` are JSON objects. One that starts with `"lost":N` skips N numbers. */
  async write(lines: Uint8Array): Promise<number> {
    const before = this.#next;
    const at = before !== undefined && (await this.#isIntact(before)) ? before : await this.#scan();
    // `writeSync` has written the same lines in the meantime.
    if (this.#next !== before) return lines.length;
    this.#next = at;
    const { bytes, end, count } = this.#numbered(lines, at);
    this.#isPartial = true;
    const file = await open(this.#path(at.file), FLAGS, FILE_MODE);
    try {
      for (let done = 0; done < bytes.length;) {
        done += (await file.write(bytes, done, bytes.length - done, at.offset + done)).bytesWritten;
      }
    } finally {
      await file.close();
    }
    if (at.offset === 0) await this.#prune().catch(this.#options.pruneFailed);
    // No I/O may follow: the caller must advance before `writeSync` can run.
    if (this.#next === at) this.#advance(end, count);
    return lines.length;
  }

  writeSync(lines: Uint8Array): number {
    const at = this.#next;
    if (at === undefined) throw new Error("The audit directory has not been read");
    const { bytes, end, count } = this.#numbered(lines, at);
    const fd = openSync(this.#path(at.file), FLAGS, FILE_MODE);
    try {
      for (let done = 0; done < bytes.length;) {
        done += writeSync(fd, bytes, done, bytes.length - done, at.offset + done);
      }
    } finally {
      closeSync(fd);
    }
    this.#advance(end, count);
    return lines.length;
  }

  #advance(end: AuditPosition, count: number): void {
    this.#next = end.offset >= this.#options.fileBytesMax ? newFile(end.seq) : end;
    this.#isPartial = false;
    this.written += count;
  }

  #numbered(lines: Uint8Array, at: AuditPosition) {
    let { seq } = at;
    const events = new TextDecoder().decode(lines).split("\n").slice(0, -1);
    const numbered = events.map((line) => {
      seq += Number(/^\{"lost":(\d+)/.exec(line)?.[1] ?? 0);
      return `{"seq":${seq++},${line.slice(1)}\n`;
    });
    const bytes = Buffer.from(numbered.join(""));
    return { bytes, end: { ...at, offset: at.offset + bytes.length, seq }, count: events.length };
  }

  /** False if the file is yet to be created, or another process has moved or changed it. */
  async #isIntact({ file, offset }: AuditPosition): Promise<boolean> {
    try {
      const { size } = await stat(this.#path(file));
      return size === offset || (size > offset && this.#isPartial);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      return false;
    }
  }

  /** Finds the position after the last event. A file with a torn last line is left as it is. */
  async #scan(): Promise<AuditPosition> {
    const { directory, fileBytesMax } = this.#options;
    await mkdir(directory, { recursive: true, mode: DIRECTORY_MODE });
    const known = this.#next?.seq ?? 1;
    const file = (await this.#files()).at(-1);
    if (file === undefined) return newFile(known);
    const { size } = await stat(this.#path(file));
    if (size === 0) return newFile(Math.max(known, file));
    const start = Math.max(0, size - TAIL_BYTES);
    const tail = await text(createReadStream(this.#path(file), { start }));
    const last = [...tail.matchAll(/(?:^|\n)\{"seq":(\d+),/g)].at(-1)?.[1];
    const seq = Math.max(file, Number(last ?? 0)) + 1;
    const continues = tail.endsWith("\n") && seq >= known && size < fileBytesMax;
    return continues ? { file, offset: size, seq } : newFile(Math.max(known, seq));
  }

  async #prune(): Promise<void> {
    const old = (await this.#files()).slice(0, -this.#options.filesMax);
    for (const file of old) await rm(this.#path(file), { force: true });
  }

  /** The numbers of this node's files, ascending. */
  async #files(): Promise<number[]> {
    const { directory, nodeId } = this.#options;
    const pattern = new RegExp(`^audit-${nodeId}-(\\d{${NUMBER_DIGITS}})\\.jsonl$`);
    const numbers = (await readdir(directory)).flatMap((name) => pattern.exec(name)?.[1] ?? []);
    return numbers.sort().map(Number);
  }

  #path(file: number): string {
    const { directory, nodeId } = this.#options;
    return join(directory, `audit-${nodeId}-${String(file).padStart(NUMBER_DIGITS, "0")}.jsonl`);
  }
}

function newFile(seq: number): AuditPosition {
  return { file: seq, offset: 0, seq };
}
