// A journal for tests, in the log directory "/data".

import { type Clock, type Files, seededRandom } from "@odradek/base";
import { Journal, type JournalOptions } from "../journal/journal.ts";

/** Ids must differ between the processes of a test. */
let seed = 0;

export function testJournal(
  { files, clock }: { readonly files: Files; readonly clock: Clock },
  options: Partial<JournalOptions> = {},
): Journal {
  const ignore = (): undefined => undefined;
  return new Journal({
    directory: "/data",
    files,
    clock,
    random: seededRandom(++seed),
    claimSpace: () => true,
    isOffline: () => false,
    failed: ignore,
    overflowed: ignore,
    warn: ignore,
    ...options,
  });
}
