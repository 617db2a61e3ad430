// The file that all members have as their standard output. Appends are atomic, so it orders the
// events of different processes, which separate pipes would not.

import { closeSync, fstatSync, openSync, readSync, writeSync } from "node:fs";

export class Journal implements Disposable {
  readonly fd: number;
  readonly #listeners = new Map<string, (line: string) => void>();
  #position = 0;

  constructor(path: string) {
    this.fd = openSync(path, "a+");
  }

  /** A line begins with its group id, which the listener does not receive. */
  listen(groupId: string, listener: (line: string) => void): void {
    this.#listeners.set(groupId, listener);
  }

  append(line: string): void {
    writeSync(this.fd, `${line}\n`);
  }

  /** Passes the new lines to the listeners. */
  read(): void {
    const bytes = Buffer.alloc(fstatSync(this.fd).size - this.#position);
    const length = readSync(this.fd, bytes, { position: this.#position });
    const end = bytes.subarray(0, length).lastIndexOf("\n") + 1;
    this.#position += end;
    for (const line of bytes.toString("utf8", 0, end).split("\n")) {
      const space = line.indexOf(" ");
      this.#listeners.get(line.slice(0, space))?.(line.slice(space + 1));
    }
  }

  [Symbol.dispose](): void {
    closeSync(this.fd);
  }
}
