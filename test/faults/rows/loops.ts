// Nodes fail again and again while a producer writes as fast as it can. The page cache outlives a
// process, so no acknowledged record may be lost, even without a sync.

import type { NewTopic } from "@odradek/client";
import { unusable } from "../../harness/command_line.ts";
import { identicalReplicas } from "../checks/replicas.ts";
import { type Fault, forProgress, inject, rounds } from "../faults/fault.ts";
import { kill, stop, suspend } from "../faults/processes.ts";
import { allNodes, leader, node } from "../faults/victims.ts";
import type { Run } from "../run.ts";
import { scenario } from "../scenario.ts";
import type { NodeSite, ProcessSite } from "../site.ts";
import { startSite } from "../start_site.ts";
import { numbered } from "../workloads/numbered.ts";
import { replicated, type Workload, withConfigs } from "../workloads/workload.ts";

const ROUND_RECORDS_MAX = 5000;
const LEADER_FAULTS = { kill, stop, pause: suspend };
const KILL_ALL = "kill all";

/** Segments roll under this load, and no write times out, however slow the machine is. */
function flood(topic: NewTopic): Workload {
  return numbered({
    topic: withConfigs(topic, { "segment.bytes": "1048576" }),
    valueBytes: 500,
    producer: { lingerMs: 2, deliveryTimeoutMs: 3_600_000 },
  });
}

export const KILL_LOOP = scenario({
  name: "kill-loop",
  purpose: "Kills a single node under load, again and again",
  needs: [],
  flags: { rounds: { default: 20, short: 3, help: "the number of kills" } },
  plan: (options) => ({
    deploy: (run) => startSite(run, { nodes: 1 }),
    workloads: [flood({ name: "killed", partitions: 4 })],
    faults: rounds<ProcessSite>({
      count: options.rounds,
      before: (run) => run.untilProgress(1 + run.random.below(ROUND_RECORDS_MAX)),
      fault: () => kill(node(1)),
    }),
  }),
});

export const REPLICATED_LOOP = scenario({
  name: "replicated-loop",
  purpose: "Kills, stops and pauses the leaders of three nodes, and compares the replicas",
  needs: [],
  flags: {
    rounds: { default: 10, short: 2, help: "the number of faults" },
    records: { default: 5000, short: 1000, help: "acknowledged before and during each fault" },
    faults: { default: "kill,stop,pause,kill all", short: "kill", help: "used in turn" },
  },
  plan(options) {
    const faults = options.faults.split(",").map((kind) => loopFault(kind, options.records));
    return {
      deploy: (run) => startSite(run),
      workloads: [flood(replicated({ name: "replicated", partitions: 3 }))],
      async faults(run) {
        for (let round = 0; round < options.rounds; round++) {
          await run.untilProgress(options.records);
          await faults[round % faults.length]?.(run, round);
        }
      },
      checks: [identicalReplicas],
    };
  },
});

/** `records` must be acknowledged while a leader is away, or after all nodes are back. */
function loopFault(kind: string, records: number) {
  if (kind !== KILL_ALL && !Object.hasOwn(LEADER_FAULTS, kind)) {
    throw unusable(`Unknown fault "${kind}": expected kill, stop, pause or ${KILL_ALL}`);
  }
  return async (run: Run<NodeSite>, partition: number): Promise<unknown> => {
    if (kind === KILL_ALL)
      return inject(run, kill(allNodes())).then(() => run.untilProgress(records));
    const fault: Fault<NodeSite> = LEADER_FAULTS[kind as "kill"](leader({ partition }));
    return await inject(run, fault, { hold: forProgress(records) });
  };
}
