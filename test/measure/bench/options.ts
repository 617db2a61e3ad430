// The flags of npm run bench -- requests.

import { parseArgs } from "node:util";

export const USAGE = `npm run bench -- requests [flag …]

  --reactors LIST        nodes of ours that are started, by their reactors (1,3); may be empty
  --nodes 1|3            nodes of each cluster (1); with 3 each partition has a replica on all of
                         them, producers ask for acks=all, and costs are sums over the nodes
  --beside HOST:PORT     any other broker, which takes turns with ours in every row; of a cluster
                         the nodes 1,2,3, separated by commas
  --pid P                its process; of a cluster those of the nodes 1,2,3
  --tls                  sends all loads over TLS; only with one node
  --beside-tls HOST:PORT its listener for TLS; needed with --tls and --beside
  --rounds N             figures of each row (5; with --quick 3)
  --quick                a fifth of the requests
  --only PATTERN         rows whose name fits this regular expression
  --json FILE            writes the results there
  --against FILE         compares with results that were written earlier`;

export interface Options {
  readonly reactors: readonly number[];
  /** Of each cluster. */
  readonly nodes: number;
  readonly beside: BesideOptions | undefined;
  readonly isTls: boolean;
  readonly rounds: number;
  /** Of all amounts. */
  readonly part: number;
  readonly only: RegExp;
  readonly json: string | undefined;
  readonly against: string | undefined;
}

export interface BesideOptions {
  readonly hostPorts: string;
  readonly pids: readonly number[];
  /** Its listener for TLS. */
  readonly tls: string | undefined;
}

const QUICK_PART = 0.2;

/** Throws with words for whoever typed them. */
export function readOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      reactors: { type: "string", default: "1,3" },
      nodes: { type: "string", default: "1" },
      beside: { type: "string" },
      pid: { type: "string" },
      tls: { type: "boolean", default: false },
      "beside-tls": { type: "string" },
      rounds: { type: "string" },
      quick: { type: "boolean", default: false },
      only: { type: "string", default: "" },
      json: { type: "string" },
      against: { type: "string" },
    },
  });
  const { beside, pid, quick, json, against } = values;
  if ((beside === undefined) !== (pid === undefined)) {
    throw new Error("--beside HOST:PORT and --pid P go together: its costs are read from /proc");
  }
  const nodes = count("nodes", values.nodes);
  if (nodes !== 1 && nodes !== 3) throw new Error(`--nodes takes 1 or 3, not ${nodes}`);
  const { tls: isTls, "beside-tls": besideTls } = values;
  if (isTls && (nodes !== 1 || (beside !== undefined && besideTls === undefined))) {
    throw new Error("--tls takes one node, and --beside-tls HOST:PORT of the other broker");
  }
  const pids = counts("pid", pid ?? "");
  if (beside !== undefined && (pids.length !== nodes || beside.split(",").length !== nodes)) {
    throw new Error(`--beside and --pid name each node once: --nodes says that there are ${nodes}`);
  }
  return {
    reactors: counts("reactors", values.reactors),
    nodes,
    isTls,
    beside: beside === undefined ? undefined : { hostPorts: beside, pids, tls: besideTls },
    rounds: count("rounds", values.rounds ?? (quick ? "3" : "5")),
    part: quick ? QUICK_PART : 1,
    only: new RegExp(values.only),
    json,
    against,
  };
}

export function counts(flag: string, text: string): number[] {
  return text.split(",").filter((one) => one !== "").map((one) => count(flag, one));
}

export function count(flag: string, text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new Error(`--${flag} takes numbers from 1 on, not "${text}"`);
}
