// The flags of npm run bench -- --workloads.

import { parseArgs } from "node:util";
import { WORKLOADS } from "@odradek/cli/perf/workload/catalog";
import { count, counts } from "../options.ts";

export const USAGE = `npm run bench -- --workloads [flag …] [-- FLAG …]

Runs \`odradek perf workload\` against Odradek and Kafka in turn, and prints a Markdown table.
KAFKA_HOME selects a distribution, or KAFKA_VERSION a release to download.

  --secure          SASL_SSL with PLAIN, as a user with prefixed ACLs; replication uses TLS
  --veth            puts the clients and each node into temporary network namespaces, connected by
                    veth pairs and a bridge; needs root or unprivileged user namespaces
  --scale LIST      multiplies the record rates, of all workloads or of one: 0.5,tiny=0.2
  --adapt           halves a workload's rate after each round, until all brokers have kept it
  --reactors LIST   starts one Odradek cluster for each reactor count (default: 1)
  --nodes 1|3       nodes of each cluster, and the replication factor (default: 1)
  --rounds N        measurements of each workload (default: 3)
  --first SECONDS   load on each broker before the first measurement, so that the JVM has compiled
                    its code (default: 60 for each node)
  --only PATTERN    workloads whose name matches this regular expression
  --json FILE       writes the results to a file
  --against FILE    compares with the results of an earlier run
  -- FLAG …         passed to odradek perf workload, such as --warmup 5 --duration 10`;

export interface WorkloadBenchOptions {
  readonly reactors: readonly number[];
  readonly nodes: number;
  readonly isSecure: boolean;
  readonly isVeth: boolean;
  readonly isAdaptive: boolean;
  readonly scaleOf: (workload: string) => number;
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
      secure: { type: "boolean", default: false },
      veth: { type: "boolean", default: false },
      adapt: { type: "boolean", default: false },
      scale: { type: "string", default: "1" },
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
  const scales = readScales(values.scale, names);
  const rateFactor = rateFactorIn(positionals);
  return {
    reactors: counts("reactors", values.reactors),
    nodes,
    isSecure: values.secure,
    isVeth: values.veth,
    isAdaptive: values.adapt,
    scaleOf: (workload) => rateFactor * (scales.get(workload) ?? scales.get(undefined) ?? 1),
    rounds: count("rounds", values.rounds),
    firstSeconds: count("first", values.first ?? `${FIRST_SECONDS_PER_NODE * nodes}`),
    workloads,
    json: values.json,
    against: values.against,
    perfFlags: positionals,
  };
}

/** The key `undefined` has the default. */
function readScales(list: string, names: readonly string[]): Map<string | undefined, number> {
  return new Map(
    list.split(",").map((entry) => {
      const [, name, factor] = /^(?:(.*)=)?([\d.]+)$/.exec(entry) ?? [];
      const isKnown = name === undefined || names.includes(name);
      if (isKnown && Number(factor) > 0) return [name, Number(factor)];
      throw new Error(`Invalid --scale "${entry}": expected a positive factor, or WORKLOAD=FACTOR`);
    }),
  );
}

/** The bench sets --rate-factor itself, so it includes the user's. `perf workload` validates it. */
function rateFactorIn(args: string[]): number {
  const options = { "rate-factor": { type: "string" } } as const;
  return Number(parseArgs({ args, options, strict: false }).values["rate-factor"] ?? 1);
}
