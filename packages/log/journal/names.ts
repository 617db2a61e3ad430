// The names of a journal's files, and of the file that keeps a log's journal entries valid.

import type { Random } from "@odradek/base";
import { ID_LENGTH } from "./frames.ts";

const JOURNAL_FILE = /^\.odradek_journal_([0-9a-f]{16})_[01]$/;
const GENERATION_FILE = /^\.odradek_generation_([0-9a-f]{16})\.deleted$/;

/** Returns an id for a journal or a generation. */
export function randomId(random: Random): string {
  return random.bytes(ID_LENGTH / 2).toHex();
}

export function journalFileName(id: string, lap: number): string {
  return `.odradek_journal_${id}_${lap % 2}`;
}

/** Undefined unless the name is that of a journal file. */
export function journalIdOf(name: string): string | undefined {
  return JOURNAL_FILE.exec(name)?.[1];
}

/** Kafka and all releases of Odradek remove files with this suffix before they use a log. */
export function generationFileName(id: string): string {
  return `.odradek_generation_${id}.deleted`;
}

/** Undefined unless the name is that of a generation file. */
export function generationIdOf(name: string): string | undefined {
  return GENERATION_FILE.exec(name)?.[1];
}
