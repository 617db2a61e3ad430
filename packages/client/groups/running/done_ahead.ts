// Tells the next member which records behind the committed offset are done, so that it does not
// handle them again. It stands in the metadata of the commit, which Kafka limits to 4096 bytes:
//
//   odradek:1 LENGTH GAP GAP …
//
// All of LENGTH offsets from the committed one on are done, but that one and those at the gaps,
// each counted from the one before. Numbers are in base 36.

const MARK = "odradek:1";
const LENGTH_MAX = 4000;
const BASE = 36;

export interface DoneAhead {
  /** Nothing is known of what follows. */
  readonly end: number;
  /** What is not done before the end, in order. */
  readonly open: readonly number[];
}

/** `open` begins with the offset that is committed. Empty: nothing behind it is done. */
export function encodeDoneAhead({ open, end }: DoneAhead): string {
  const [first] = open;
  if (first === undefined || end - first === open.length) return "";
  let known = end;
  let gaps = "";
  for (let i = 1; i < open.length; i++) {
    const at = open[i] as number;
    const gap = ` ${(at - (open[i - 1] as number)).toString(BASE)}`;
    if (gaps.length + gap.length > LENGTH_MAX) {
      known = at;
      break;
    }
    gaps += gap;
  }
  return `${MARK} ${(known - first).toString(BASE)}${gaps}`;
}

/** Undefined: the metadata is another application's, or there is none. */
export function decodeDoneAhead(metadata: string, committed: number): DoneAhead | undefined {
  const [mark, ...texts] = metadata.split(" ");
  const [length, ...gaps] = texts.map((one) => Number.parseInt(one, BASE));
  const isOurs =
    mark === MARK && length !== undefined && length > 0 && gaps.every((gap) => gap > 0);
  if (!isOurs) return undefined;
  const open = [committed];
  for (const gap of gaps) open.push((open.at(-1) as number) + gap);
  return { end: committed + length, open };
}
