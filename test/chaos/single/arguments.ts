// The command line of the scripts in `scripts/chaos/`, each of one fault, and of `run_all.ts`.

import { reason } from "@odradek/base";
import { parseArgs } from "node:util";
import { unusable, wholeNumber } from "../../harness/command_line.ts";
import { forPrecision } from "../../harness/verdicts.ts";
import { FAULTS } from "./faults/mod.ts";
import type { Options } from "./stages.ts";

const QUICK = { warmUp: 5, steady: forPrecision(10), impact: 15, recovery: forPrecision(15) };
const WHOLE = { warmUp: 20, steady: 60, impact: 60, recovery: 60 };

export interface Asked {
  readonly faults: readonly string[];
  readonly options: Options;
  readonly report: string | undefined;
  readonly grafana: string | undefined;
}

export const USAGE = `Usage: node scripts/chaos/run_all.ts [FAULT …] [OPTION …]
       node scripts/chaos/kill_leader.ts [OPTION …], and so on: one fault

  --quick                      15 s of each fault, not a minute, and less before and after it
  --seconds N                  how long a fault lasts
  --seed N                     whom it hurts
  --on processes|compose       six processes, or docker-compose.yml's containers
  --report FOLDER              outcomes, latency charts, logs of nodes and clients
  --grafana http://USER:PASSWORD@HOST:3000     marks the faults in the dashboards
  --acks 1 --replicas 2 --unclean              a cluster that may lose records: see what it costs

FAULT is one of
${Object.keys(FAULTS).map((name) => `  ${name}`).join("\n")}`;

/** Fault "configuration" if nothing can be made of it. */
export function askedBy(args: readonly string[]): Asked {
  const { values, positionals } = parsed(args);
  const { on, quick, acks, report, grafana } = values;
  const faults = positionals.length === 0 ? Object.keys(FAULTS) : positionals;
  const unknown = faults.find((name) => !(name in FAULTS));
  if (unknown !== undefined) {
    throw unusable(`There is no fault "${unknown}": ${Object.keys(FAULTS).join(", ")}`);
  }
  if (on !== "processes" && on !== "compose") {
    throw unusable(`--on takes processes or compose, not "${on}"`);
  }
  if (acks !== "all" && acks !== "1") throw unusable(`--acks takes 1 or all, not "${acks}"`);
  const stages = quick ? QUICK : WHOLE;
  const options: Options = {
    on,
    seed: wholeNumber("--seed", values.seed, 0),
    seconds: {
      ...stages,
      impact: wholeNumber("--seconds", values.seconds, 1) ?? stages.impact,
    },
    acks: acks === "all" ? -1 : 1,
    replicas: wholeNumber("--replicas", values.replicas, 1),
    isUnclean: values.unclean,
  };
  return { faults, options, report, grafana };
}

function parsed(args: readonly string[]) {
  try {
    return parseArgs({
      args: [...args],
      allowPositionals: true,
      options: {
        quick: { type: "boolean", default: false },
        on: { type: "string", default: "processes" },
        seed: { type: "string", default: "1" },
        seconds: { type: "string" },
        report: { type: "string" },
        grafana: { type: "string" },
        acks: { type: "string", default: "all" },
        replicas: { type: "string", default: "3" },
        unclean: { type: "boolean", default: false },
      },
    });
  } catch (error) {
    // What follows is about arguments that begin with a dash.
    throw unusable(reason(error).split(". ", 1).join());
  }
}
