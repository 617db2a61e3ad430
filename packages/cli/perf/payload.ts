// The values that `perf produce` sends.

import type { Random } from "@odradek/base";
import { seededRandom, systemRandom } from "@odradek/base/random";
import { Failure } from "../failure.ts";
import { readPayloadFile } from "./payload_file.ts";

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
  const value = letters(checkRecordSize(recordSize ?? 0), random);
  return () => value;
}

/** A broker closes the connection of a larger request, unless its default limit was raised. */
const RECORD_BYTES_MAX = 100 * 1024 * 1024;

/** Returns the value of --record-size, or throws Failure. */
export function checkRecordSize(bytes: number): number {
  if (bytes <= 0) throw new Failure(`--record-size must be larger than 0, not ${bytes}`);
  if (bytes <= RECORD_BYTES_MAX) return bytes;
  throw new Failure(`--record-size must be at most ${RECORD_BYTES_MAX}, not ${bytes}`);
}

/** Without --random-seed, producers that run in parallel must not send the same sequence. */
export function randomSeed(): number {
  return systemRandom.below(2 ** 32);
}

const UNSEEDED = { below: (limit: number): number => Math.floor(Math.random() * limit) };

/** Random capital letters. */
export function letters(length: number, random: Pick<Random, "below"> = UNSEEDED): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let i = 0; i < length; i++) bytes[i] = 65 + random.below(26);
  return bytes;
}

async function fromFile(path: string, delimiter: string, random: Random): Promise<PayloadSource> {
  const separator = Buffer.from(delimiter.replaceAll("\\n", "\n"));
  if (separator.length === 0) throw new Failure("--payload-delimiter must not be empty");
  const payloads = await readPayloadFile(path, separator);
  return () => payloads.at(random.below(payloads.count));
}
