// The flags of every command that moves replicas.

import { parseQuantity } from "@odradek/base/texts/units";
import { DEFAULT_CONCURRENCY, DEFAULT_THROTTLE } from "@odradek/operations/balance/execute";
import type { ExecuteMovesOptions } from "@odradek/operations/balance/execute";
import { type Command, InvalidArgumentError } from "commander";
import { integer } from "../flags/values.ts";

export interface MoveFlags {
  readonly throttle?: number | undefined;
  readonly concurrency?: number | undefined;
}

const KIB = 1024;

export function addMoveFlags(command: Command): Command {
  return command
    .option(
      "--throttle <rate>",
      `bytes per second and broker; 0 for no limit (default: ${DEFAULT_THROTTLE / KIB ** 2}MB)`,
      byteRate,
    )
    .option(
      "--concurrency <n>",
      `replicas that a broker receives at a time (default: ${DEFAULT_CONCURRENCY})`,
      positiveInteger,
    );
}

export function moveOptions({ throttle, concurrency }: MoveFlags): ExecuteMovesOptions {
  return { throttleBytesPerSecond: throttle, concurrency };
}

/** Reads `50MB`, `50 MiB/s` or `52428800`. All units are powers of 1024. */
export function byteRate(text: string): number {
  const size = text.replace(/\/s$/i, "");
  const bytes = Number(parseQuantity("bytes", /\d$/.test(size) ? `${size}B` : size));
  if (!Number.isSafeInteger(bytes) || (/[1-9]/.test(size) && bytes < KIB)) {
    throw new InvalidArgumentError("It must be 0 or at least 1kB, such as 50MB.");
  }
  return bytes;
}

export function positiveInteger(text: string): number {
  const value = integer(text);
  if (value < 1) throw new InvalidArgumentError("It must be at least 1.");
  return value;
}
