// The flags of npm run bench -- --workloads.

import { parseArgs } from "node:util";
import { WORKLOADS } from "@odradek/cli/perf/workload/catalog";
import { count, counts } from "../options.ts";

export const USAGE = `npm run bench -- --workloads [flag …] [-- FLAG …]

Runs \`odradek perf workload\` against Odradek and the Kafka in KAFKA_HOME, if set, in turn.

  --reactors LIST   starts one Odradek cluster for each reactor count (default: 1)
  --nodes 1|3       nodes of each cluster, and the replication factor (default: 1)
  --rounds N        measurements of each workload (default: 3)
  --first SECONDS   load on each broker before the first measurement, so that the JVM has compiled
                    its code (default: 60 for each node)
  --only PATTERN    workloads whose name matches this regular expression
  --json FILE       writes the results to a file
  --against FILE    compares with the results of an earlier run
  -- FLAG …         passed to odradek perf workload, such as --rate-factor 0.3`;

export interface WorkloadBenchOptions {
  readonly reactors: readonly number[];
  readonly nodes: number;
  readonly rounds: number;
  readonly firstSeconds: number;
  readonly workloads: readonly string[];
  readonly json: string | undefined;
  readonly against: string | undefined;
  readonly perfFlags: readonly string[];
}

const FIRST_SECONDS_PER_NODE = 60;

export function readWorkloadOptions(args: readonly string[]): WorkloadBenchOptions {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: args.includes("--"),
    options: {
      workloads: { type: "boolean" },
      reactors: { type: "string", default: "1" },
      nodes: { type: "string", default: "1" },
      rounds: { type: "string", default: "3" },
      first: { type: "string" },
      only: { type: "string", default: "" },
      json: { type: "string" },
      against: { type: "string" },
    },
  });
  const nodes = count("nodes", values.nodes);
  if (nodes !== 1 && nodes !== 3) throw new Error(`--nodes takes 1 or 3, not ${nodes}`);
  const names = WORKLOADS.map(({ name }) => name);
  const workloads = names.filter((name) => new RegExp(values.only).test(name));
  if (workloads.length === 0) {
    throw new Error(`--only "${values.only}" matches none of ${names.join(", ")}`);
  }
  return {
    reactors: counts("reactors", values.reactors),
    nodes,
    rounds: count("rounds", values.rounds),
    firstSeconds: count("first", values.first ?? `${FIRST_SECONDS_PER_NODE * nodes}`),
    workloads,
    json: values.json,
    against: values.against,
    perfFlags: positionals,
  };
}
