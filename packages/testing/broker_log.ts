// The log of a broker in a test: lines for an optional listener, and what only a mistake of ours
// writes makes the test fail.

import type { Logger } from "@odradek/network";
import type { BrokerFailure } from "./broker_failed.ts";

const MISTAKES = [/^Bug in /, /^Metadata below offset \d+ could not be applied/];

/** `tell`: gets each line, which begins with its level. Undefined: they are discarded. */
export function brokerLog(
  tell: ((line: string) => void) | undefined,
  failure: Pick<BrokerFailure, "report">,
): Logger {
  const write = (level: string, [first, second]: readonly unknown[]): void => {
    const text = String(second ?? first);
    tell?.(`${level} ${text}`);
    if (!MISTAKES.some((mistake) => mistake.test(text))) return;
    const { err } = first as { readonly err?: unknown };
    failure.report(err ?? new Error(text));
  };
  const level =
    (name: string) =>
    (...line: unknown[]): void =>
      write(name, line);
  const silent = (): void => undefined;
  const [info, debug] = tell === undefined ? [silent, silent] : [level("info"), level("debug")];
  return { error: level("error"), warn: level("warn"), info, debug, trace: silent };
}
