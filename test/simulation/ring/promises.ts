// What two reactors are promised of the rings between them, as one of them sees it.

/** A promise that was not kept; `checker` is its name. */
export class Broken extends Error {
  readonly checker: string;

  constructor(checker: string, message: string) {
    super(message);
    this.checker = checker;
  }
}

let first: Broken | undefined;

export function check(condition: boolean, checker: string, message: string): asserts condition {
  if (condition) return;
  const broken = new Broken(checker, message);
  first ??= broken;
  throw broken;
}

// An uncaught error terminates a node.
process.on("unhandledRejection", (error) => {
  first ??= error instanceof Broken ? error : new Broken("invariants", String(error));
});

/** The first promise that this thread has seen broken since this was asked, even if caught. */
export function takeBroken(): Broken | undefined {
  const broken = first;
  first = undefined;
  return broken;
}

/** Bytes by which a batch is known: nothing else looks like them. */
export function filled(number: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let i = 0; i < length; i++) bytes[i] = byteAt(number, i);
  return bytes;
}

/** "whole": all of a frame is there, and it was not overwritten. */
export function checkFilled(bytes: Uint8Array, number: number, when: string): void {
  for (let i = 0; i < bytes.length; i++) {
    check(bytes[i] === byteAt(number, i), "whole", `Batch ${number} is damaged ${when}, at ${i}`);
  }
}

function byteAt(number: number, at: number): number {
  return (number * 31 + at * 7 + 1) & 0xff;
}
