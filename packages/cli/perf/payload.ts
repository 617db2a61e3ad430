// The values that `perf produce` sends.

import { type Random, reason } from "@odradek/base";
import { seededRandom, systemRandom } from "@odradek/base/random";
import { Failure } from "../failure.ts";
import { readBytes } from "../flags/text_file.ts";
import { transcode, withoutMark } from "../input/transcode.ts";

const FILE_BYTES_MAX = 512 * 1024 * 1024;
const PAYLOADS_MAX = 10_000_000;

export interface PayloadFlags {
  readonly recordSize?: number;
  readonly payloadFile?: string;
  readonly payloadDelimiter: string;
  readonly payloadMonotonic?: boolean;
  readonly randomSeed?: number;
}

/** The value of the n-th record. */
export type PayloadSource = (index: number) => Uint8Array;

/** Failure unless just one of the three flags says what is sent. */
export async function payloadOf(flags: PayloadFlags): Promise<PayloadSource> {
  const { recordSize, payloadFile, payloadMonotonic } = flags;
  const given = [recordSize, payloadFile, payloadMonotonic].filter((flag) => flag !== undefined);
  if (given.length !== 1) {
    throw new Failure(
      "Specify exactly one of --record-size, --payload-file and --payload-monotonic",
    );
  }
  const random = seededRandom(flags.randomSeed ?? randomSeed());
  if (payloadFile !== undefined) return await fromFile(payloadFile, flags.payloadDelimiter, random);
  if (payloadMonotonic === true) return (index) => new TextEncoder().encode(String(index));
  if (recordSize === undefined || recordSize <= 0) {
    throw new Failure(`--record-size must be larger than 0, not ${recordSize}`);
  }
  const value = letters(recordSize, random);
  return () => value;
}

/** Without --random-seed, producers that run in parallel must not send the same sequence. */
export function randomSeed(): number {
  return systemRandom.below(2 ** 32);
}

const UNSEEDED = { below: (limit: number): number => Math.floor(Math.random() * limit) };

/** Random capital letters. */
export function letters(length: number, random: Pick<Random, "below"> = UNSEEDED): Uint8Array {
  return Uint8Array.from({ length }, () => 65 + random.below(26));
}

async function fromFile(path: string, delimiter: string, random: Random): Promise<PayloadSource> {
  const separator = Buffer.from(delimiter.replaceAll("\\n", "\n"));
  if (separator.length === 0) throw new Failure("--payload-delimiter must not be empty");
  const content = await readPayloads(path);
  // The end of each payload. A delimiter at the end of the file does not start another one.
  const ends: number[] = [];
  for (let start = 0; start < content.length; ) {
    const found = content.indexOf(separator, start);
    const end = found < 0 ? content.length : found;
    if (ends.push(end) > PAYLOADS_MAX) {
      throw new Failure(`"${path}" has more payloads than the limit of ${PAYLOADS_MAX}`);
    }
    start = end + separator.length;
  }
  if (ends.length === 0) throw new Failure(`"${path}" has no payloads`);
  return () => {
    const index = random.below(ends.length);
    const previousEnd = ends[index - 1];
    const start = previousEnd === undefined ? 0 : previousEnd + separator.length;
    return content.subarray(start, ends[index]);
  };
}

/** Converts UTF-16 to UTF-8, and keeps any other bytes, as `produce` does. */
async function readPayloads(path: string): Promise<Buffer> {
  const bytes = await readBytes(path, FILE_BYTES_MAX);
  const chunks = await Array.fromAsync(transcode([bytes])).catch((cause: unknown) => {
    throw new Failure(`Cannot read "${path}": ${reason(cause)}`, { cause });
  });
  return withoutMark(Buffer.concat(chunks));
}
