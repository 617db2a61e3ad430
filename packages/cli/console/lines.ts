// Splits standard input into lines as it arrives. A line ends with "\n", "\r" or "\r\n"; the last
// one needs no line ending. Time is linear in the input, and memory is limited by one line.

import { isUtf8 } from "node:buffer";
import { sizeText } from "@odradek/base/texts/size_limits";
import { Failure } from "../failure.ts";
import { transcode, withoutMark } from "../input/transcode.ts";

export interface LineLimit {
  /** In UTF-8, without the line ending. */
  readonly bytesMax: number;
  /** What to do about a longer line. */
  readonly remedy?: string;
}

export interface LineEncoding {
  /** Nothing is converted, and byte-order marks are kept. */
  readonly isBinary?: boolean;
}

/** For responses to prompts, and for commands of the metadata shell. */
const TEXT_LINE_LIMIT: LineLimit = { bytesMax: 64 * 1024 };
const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;

/** Lines of text. Throws Failure for a line that is too long or not Unicode. */
export async function* readLines(input: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let number = 0;
  for await (const lines of readByteLines(input, TEXT_LINE_LIMIT)) {
    for (const line of lines) {
      number++;
      if (!isUtf8(line)) throw unreadable(`line ${number} is not valid UTF-8`);
      yield line.toString();
    }
  }
}

/**
 * Lines as bytes: UTF-16 with a byte-order mark becomes UTF-8, and everything else is kept. Throws
 * Failure as soon as a line exceeds the limit, and for invalid UTF-16. Yields the lines of each
 * chunk of input together, and the caller must iterate over them before it takes the next ones.
 */
export async function* readByteLines(
  input: AsyncIterable<Uint8Array>,
  limit: LineLimit,
  { isBinary = false }: LineEncoding = {},
): AsyncGenerator<Iterable<Buffer>> {
  const splitter = new LineSplitter(limit, { dropsMarks: !isBinary });
  const chunks = isBinary ? input : transcode(input);
  try {
    for await (const { buffer, byteOffset, length } of chunks) {
      if (length > 0) yield splitter.split(Buffer.from(buffer, byteOffset, length));
    }
  } catch (error) {
    throw error instanceof TypeError ? unreadable(error.message) : error;
  }
  const last = splitter.endLine(Buffer.alloc(0));
  if (last.length > 0) yield [last];
}

class LineSplitter {
  readonly #limit: LineLimit;
  /** The unfinished line. */
  readonly #parts: Buffer[] = [];
  #bytes = 0;
  #number = 1;
  /** A "\n" at the start of the next chunk completes a "\r\n". */
  #endedWithReturn = false;
  /** If the input starts with a mark, one at the start of a later line is from a joined file. */
  #dropsMarks: boolean;

  constructor(limit: LineLimit, { dropsMarks }: { readonly dropsMarks: boolean }) {
    this.#dropsMarks = dropsMarks;
    this.#limit = limit;
  }

  /** The lines that end in a chunk, which must not be empty. */
  *split(chunk: Buffer): Generator<Buffer> {
    let start = this.#endedWithReturn && chunk[0] === LINE_FEED ? 1 : 0;
    this.#endedWithReturn = chunk.at(-1) === CARRIAGE_RETURN;
    let [feedAt, returnAt] = [-1, -1];
    while (start < chunk.length) {
      if (feedAt < start) feedAt = indexOrLength(chunk, LINE_FEED, start);
      if (returnAt < start) returnAt = indexOrLength(chunk, CARRIAGE_RETURN, start);
      const end = Math.min(feedAt, returnAt);
      const part = chunk.subarray(start, end);
      this.#count(part.length);
      if (end === chunk.length) return void this.#parts.push(part);
      yield this.endLine(part);
      start = end === returnAt && feedAt === end + 1 ? end + 2 : end + 1;
    }
  }

  /** Ends the unfinished line with its last part, and returns it. */
  endLine(part: Buffer): Buffer {
    const line = this.#parts.length === 0 ? part : Buffer.concat([...this.#parts.splice(0), part]);
    const content = this.#dropsMarks ? withoutMark(line) : line;
    if (this.#number === 1) this.#dropsMarks = content.length < line.length;
    this.#bytes = 0;
    this.#number++;
    return content;
  }

  #count(bytes: number): void {
    this.#bytes += bytes;
    const { bytesMax, remedy } = this.#limit;
    if (this.#bytes <= bytesMax) return;
    const problem = `line ${this.#number} is longer than the limit of ${sizeText(bytesMax)}`;
    throw unreadable(remedy === undefined ? problem : `${problem}; ${remedy}`);
  }
}

function indexOrLength(chunk: Buffer, byte: number, start: number): number {
  const index = chunk.indexOf(byte, start);
  return index < 0 ? chunk.length : index;
}

function unreadable(problem: string): Failure {
  return new Failure(`Cannot read standard input: ${problem}`);
}
