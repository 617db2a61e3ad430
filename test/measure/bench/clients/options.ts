// The flags of npm run bench -- clients.

import { parseArgs } from "node:util";
import type { ClientChoice } from "./clients.ts";

export const USAGE = `npm run bench -- clients [flag …]

Measures client libraries of Node.js beside each other, each in a process of its own.

  --client LIST        those whose name contains one of these, separated by commas (all)
  --natives DIR        a folder with native clients in its node_modules, which are measured as
                       well: node-rdkafka, @confluentinc/kafka-javascript
  --tuned              with the settings that each one's documentation has for speed
  --on HOST:PORT       a broker that runs already, instead of a node of ours
  --pid P              its process, whose CPU time is then measured as well
  --rounds N           figures of each row (5; with --quick 3)
  --quick              a fifth of the records, so that compiling the clients counts for more
  --only PATTERN       rows whose name fits this regular expression
  --json FILE          writes all figures there`;

export interface Options {
  readonly clients: ClientChoice;
  readonly isTuned: boolean;
  readonly on: { readonly address: string; readonly pid: number | null } | undefined;
  readonly rounds: number;
  /** The factor that scales all amounts. */
  readonly part: number;
  readonly only: RegExp;
  readonly json: string | undefined;
}

const QUICK_PART = 0.2;

/** Throws a usage error for invalid arguments. */
export function readOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      client: { type: "string", default: "" },
      natives: { type: "string" },
      tuned: { type: "boolean", default: false },
      on: { type: "string" },
      pid: { type: "string" },
      rounds: { type: "string" },
      quick: { type: "boolean", default: false },
      only: { type: "string", default: "" },
      json: { type: "string" },
    },
  });
  const { on: address, pid, quick } = values;
  if (pid !== undefined && address === undefined) {
    throw new Error("--pid P is the process of --on HOST:PORT: give both");
  }
  return {
    clients: { parts: values.client.split(","), natives: values.natives },
    isTuned: values.tuned,
    on: address === undefined ? undefined : { address, pid: pid ? count("pid", pid) : null },
    rounds: count("rounds", values.rounds ?? (quick ? "3" : "5")),
    part: quick ? QUICK_PART : 1,
    only: new RegExp(values.only),
    json: values.json,
  };
}

function count(flag: string, text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new Error(`--${flag} takes a number from 1 on, not "${text}"`);
}
