// The files of the log that a node keeps beside its data: `odradek-000012-000003.log` is the fourth
// piece of its twelfth run. Sorted by name they are in order. Which of them are too old is decided
// here.

/** The minimum bytes kept for each run, and for all previous runs together. */
export const KEPT_BYTES = 4 << 20;
/** A node that fails again and again leaves a small file each time. */
const FILES_MAX = 32;

const NAME = /^odradek-(\d{6,})-(\d{6,})\.log$/;

export interface KeptPiece {
  /** From 1. */
  readonly run: number;
  /** From 0. */
  readonly piece: number;
}

export function keptLogName({ run, piece }: KeptPiece): string {
  return `odradek-${padded(run)}-${padded(piece)}.log`;
}

function padded(number: number): string {
  return String(number).padStart(6, "0");
}

/** Undefined: the file is another one. */
export function parseKeptLogName(name: string): KeptPiece | undefined {
  const match = NAME.exec(name);
  return match === null ? undefined : { run: Number(match[1]), piece: Number(match[2]) };
}

/** The runs of which there are lines, the oldest first. */
export function runsOf(names: readonly string[]): number[] {
  const runs = names.map((name) => parseKeptLogName(name)?.run).filter((run) => run !== undefined);
  return [...new Set(runs)].sort((a, b) => a - b);
}

/** In the order in which they were written. */
export function keptPieces<File extends { readonly name: string }>(
  files: readonly File[],
): (File & KeptPiece)[] {
  return files
    .flatMap((file) => {
      const place = parseKeptLogName(file.name);
      return place === undefined ? [] : [{ ...file, ...place }];
    })
    .sort((a, b) => a.run - b.run || a.piece - b.piece);
}

/** What goes when a run begins, so that the newest lines of those before it stay. */
export function keptLogsToRemove(
  files: readonly { readonly name: string; size(): number }[],
): string[] {
  let [bytes, count] = [0, 0];
  return keptPieces(files)
    .reverse()
    .filter(({ size }) => {
      const isOld = bytes >= KEPT_BYTES || count >= FILES_MAX;
      if (!isOld) bytes += size();
      count++;
      return isOld;
    })
    .map(({ name }) => name);
}
