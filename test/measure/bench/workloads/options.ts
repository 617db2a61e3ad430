// The flags of npm run bench -- workloads.

import { parseArgs } from "node:util";
import { count, counts } from "../options.ts";
import type { Context, Scenario } from "./scenario.ts";
import { SCENARIOS } from "./scenarios.ts";

export const USAGE = `npm run bench -- workloads [flag …]

Runs workloads against Odradek and Kafka in turn, and prints Markdown tables. Needs Linux and Go.
KAFKA_HOME selects a distribution, or KAFKA_VERSION a release to download.

  --only PATTERN         workloads whose name matches this regular expression: those of odradek
                         perf workload, lag-exporter, producer-perf and consumer-perf
  --secure               SASL_SSL with PLAIN, as a user with prefixed ACLs; replication uses TLS
  --veth                 puts the clients and each node into temporary network namespaces; needs
                         root or unprivileged user namespaces
  --nodes 1|3            nodes of each cluster, and the replication factor (default: 1)
  --reactors LIST        one Odradek cluster for each count, whose reactors start under saturation
                         (default: 1, or none with --spread)
  --spread LIST          one for each count, whose partitions are always on all reactors
  --spread-only PATTERN  the workloads that those clusters run (default: all)
  --saturate COPIES      measures throughput: runs this many copies of a workload, whose producers
                         send each request as soon as the previous one is acknowledged
  --json FILE            writes the results to a file after every window
  --against FILE         compares with the results of an earlier run

These take a value for all workloads, for single ones, or both, as in --rounds 3,large=8:

  --warmup SECONDS       time limit of a broker's warm-up, which ends earlier once its CPU time
                         per record has stopped falling (default: 180)
  --rounds N             measured windows on each broker (default: 3)
  --duration SECONDS     length of a window (default: 5)
  --scale FACTOR         multiplies the rate, the backlog, the records of the perf tools and the
                         topics of the lag exporter (default: 1)`;

/** How one workload is measured. */
export interface Plan extends Pick<Context, "scale" | "windowSeconds" | "copies"> {
  readonly workload: string;
  readonly scenario: Scenario;
  /** Whether the clusters of --spread run it too. */
  readonly isSpread: boolean;
  readonly maxWarmupSeconds: number;
  readonly rounds: number;
}

export interface WorkloadBenchOptions {
  readonly reactors: readonly number[];
  readonly spread: readonly number[];
  readonly nodes: number;
  readonly isSecure: boolean;
  readonly isVeth: boolean;
  readonly plans: readonly Plan[];
  readonly json: string | undefined;
  readonly against: string | undefined;
}

const FLAGS = {
  only: { type: "string", default: "" },
  secure: { type: "boolean", default: false },
  veth: { type: "boolean", default: false },
  nodes: { type: "string", default: "1" },
  reactors: { type: "string" },
  spread: { type: "string", default: "" },
  "spread-only": { type: "string", default: "" },
  saturate: { type: "string" },
  json: { type: "string" },
  against: { type: "string" },
  warmup: { type: "string" },
  rounds: { type: "string" },
  duration: { type: "string" },
  scale: { type: "string" },
} as const;

export function readWorkloadOptions(args: readonly string[]): WorkloadBenchOptions {
  const { values } = parseArgs({ args: [...args], options: FLAGS });
  const nodes = count("nodes", values.nodes);
  if (nodes !== 1 && nodes !== 3) throw new Error(`--nodes takes 1 or 3, not ${nodes}`);
  const selected = matching("only", values.only, SCENARIOS);
  const spreadOnly = matching("spread-only", values["spread-only"], selected);
  const plans = [...selected].map(([workload, scenario]): Plan => {
    const valueOfFlag = (flag: "warmup" | "rounds" | "duration" | "scale"): number | undefined => {
      const byWorkload = readList(flag, values[flag]);
      return byWorkload.get(workload) ?? byWorkload.get(undefined);
    };
    return {
      workload,
      scenario,
      isSpread: spreadOnly.has(workload),
      maxWarmupSeconds: valueOfFlag("warmup") ?? 180,
      rounds: count("rounds", `${valueOfFlag("rounds") ?? 3}`),
      windowSeconds: valueOfFlag("duration") ?? 5,
      scale: valueOfFlag("scale") ?? 1,
      copies: values.saturate === undefined ? undefined : count("saturate", values.saturate),
    };
  });
  return {
    reactors: counts("reactors", values.reactors ?? (values.spread === "" ? "1" : "")),
    spread: counts("spread", values.spread),
    nodes,
    isSecure: values.secure,
    isVeth: values.veth,
    plans,
    json: values.json,
    against: values.against,
  };
}

function matching(flag: string, pattern: string, among: typeof SCENARIOS): typeof SCENARIOS {
  const found = new Map([...among].filter(([name]) => new RegExp(pattern).test(name)));
  if (found.size > 0) return found;
  throw new Error(`--${flag} "${pattern}" matches none of ${[...among.keys()].join(", ")}`);
}

/** The key `undefined` has the value for all other workloads. */
function readList(flag: string, list: string | undefined): Map<string | undefined, number> {
  return new Map(
    list?.split(",").map((entry) => {
      const [, name, value] = /^(?:(.*)=)?([\d.]+)$/.exec(entry) ?? [];
      const isKnown = name === undefined || SCENARIOS.has(name);
      if (isKnown && Number(value) > 0) return [name, Number(value)];
      throw new Error(
        `Invalid --${flag} "${entry}": expected a positive number, or WORKLOAD=NUMBER`,
      );
    }),
  );
}
