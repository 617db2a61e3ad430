// Every kind of overload at once, on nodes with little memory. They may only slow down.

import type { NewTopic } from "@odradek/client";
import { bundleNodes } from "../../../../scripts/tests/bundled_nodes.ts";
import { again } from "../../../harness/faults/hosts.ts";
import { slowCalls } from "../../../harness/faults/slow_calls.ts";
import { pause } from "../../../harness/wait.ts";
import { outOfSync } from "../../checks/replicas.ts";
import { type Fault, forMs, inject } from "../../faults/fault.ts";
import { suspend } from "../../faults/processes.ts";
import { node } from "../../faults/victims.ts";
import type { Run } from "../../run.ts";
import { type Plan, scenario } from "../../scenario.ts";
import {
  elections,
  leadersOf,
  leadersWereOverloaded,
  onlyStalledAreClosed,
  watchMemory,
} from "./checks.ts";
import { crowd, type CrowdWorkload } from "./crowds.ts";
import { deploy, FOLLOWER, type OverloadSite, type Variant } from "./deployment.ts";
import { SmallProducers } from "./small_producers.ts";
import { prepareTopics, replayTopic, SHARE_GROUPS, TIERED_OFFSETS, TOPICS } from "./topics.ts";

const VARIANTS: Readonly<Record<string, Variant>> = {
  "256m": { memoryMib: 256, isTls: false },
  "256m-tls": { memoryMib: 256, isTls: true },
  "1g": { memoryMib: 1024, isTls: false },
  "1g-tls": { memoryMib: 1024, isTls: true },
};
const IN_SYNC_MS_MAX = 120_000;
const SLOW_LINK = {
  kind: "producers",
  acks: -1,
  content: { bytes: 900_000 },
  bytesPerSecond: 300_000,
} as const;
/**
 * With 1 GiB, a node can read the other requests as fast as its clients send them. The burst starts
 * first: while the other threads start, its own would get no CPU time, and really stop sending.
 */
const BURST: CrowdWorkload = {
  name: "a burst on slow links",
  topic: TOPICS.unreplicated,
  connections: 100,
  behaviour: { ...SLOW_LINK, lasting: 1 },
};

export const OVERLOAD = scenario({
  name: "overload",
  purpose: "Overloads three nodes in small memory cgroups, with slow syncs and a paused follower",
  needs: ["Linux", "root", "strace", "MinIO"],
  cases: Object.keys(VARIANTS),
  flags: {
    partitions: { default: 2400, short: 900, min: 400, help: "the partitions that are replayed" },
    "phase-s": { default: 5, short: 1, help: "the seconds before and after each fault" },
    "pause-s": { default: 13, short: 2, help: "the seconds for which the follower is paused" },
    "sync-ms": { default: 50, help: "the delay of every sync" },
  },
  // A node that runs from the sources needs more memory than an installed one.
  async launch(args) {
    await using cleanup = new AsyncDisposableStack();
    cleanup.defer(await bundleNodes());
    return await again(args, { isApart: false, forwardsSignals: true });
  },
  plan(options, name): Plan<OverloadSite> {
    const replay = replayTopic(options.partitions);
    const topics = [...Object.values(TOPICS), replay];
    const names = topics.map((topic) => topic.name);
    const readers = consumers(replay, 1000 * (options["pause-s"] + 2.5 * options["phase-s"]));
    const small = new SmallProducers();
    const phase = (): Promise<void> => pause(1000 * options["phase-s"]);
    let leaders = new Map<string, string>();
    const pauseFollower = async (run: Run<OverloadSite>): Promise<void> => {
      await phase();
      const hold = forMs(1000 * options["pause-s"]);
      await inject(run, suspend(node(FOLLOWER)), { hold, inSyncMsMax: false });
      await phase();
    };
    const recovers = async ({ deployment, verdicts }: Run<OverloadSite>): Promise<void> => {
      verdicts.none(
        "all replicas are in sync",
        await outOfSync(deployment, topics, IN_SYNC_MS_MAX),
      );
      verdicts.none("no election happens", elections(leaders, await leadersOf(deployment, names)));
    };
    return {
      deploy: (run) => deploy(run, VARIANTS[name] as Variant),
      workloads: [],
      async faults(run) {
        const site = run.deployment;
        watchMemory(run);
        await prepareTopics(site, replay);
        leaders = await leadersOf(site, names);
        await run.start(small.workloads);
        run.log("the overload begins");
        const sinceMs = performance.now();
        if (site.memoryMib >= 1024) await run.start([crowd(site, BURST)]);
        await run.start([...producers(site), ...readers].map((one) => crowd(site, one)));
        await phase();
        const served = run.progress();
        await inject(run, slowDisks(options["sync-ms"]), {
          hold: () => pauseFollower(run),
          inSyncMsMax: false,
        });
        await phase();
        const starved = [...run.progress()].filter(([one, count]) => count === served.get(one));
        run.verdicts.none(
          "every kind of client is served during the faults",
          starved.map(([one]) => one),
        );
        small.judge(run.verdicts, sinceMs);
      },
      checks: [recovers, onlyStalledAreClosed, leadersWereOverloaded],
    };
  },
});

/**
 * The large requests exceed a node's memory for Produce requests. They follow its size, because
 * two cores must be able to serve all of them within the request timeout. The other clients pause
 * between requests: at full speed, each reactor would wait for a core for 70 % of the time.
 */
function producers({ memoryMib }: Variant): CrowdWorkload[] {
  const [fast, slow] = memoryMib < 1024 ? [30, 15] : [100, 30];
  const large = { kind: "producers", acks: -1, content: { bytes: 900_000 } } as const;
  const bursts = { kind: "producers", acks: 1, pauseMs: 1500 } as const;
  return [
    { name: "large requests", topic: TOPICS.large, connections: fast, behaviour: large },
    { name: "slow links", topic: TOPICS.tiered, connections: slow, behaviour: SLOW_LINK },
    {
      name: "small requests",
      topic: TOPICS.small,
      connections: 20,
      behaviour: { ...bursts, content: { bytes: 1000 }, inFlight: 5 },
    },
    {
      name: "distinct keys",
      topic: TOPICS.keyed,
      connections: 4,
      behaviour: { ...bursts, content: { keys: 1_000_000 } },
    },
  ];
}

/** With a pause that is shorter than the faults, every consumer sends a request during them. */
function consumers(replay: NewTopic, pauseMsMax: number): CrowdWorkload[] {
  const replaying = { partitionsPerFetch: 150, offsets: 1, pauseMsMax };
  const replays = { topic: replay, usesFollowers: true };
  return [
    {
      ...replays,
      name: "replays",
      connections: 16,
      behaviour: { kind: "consumers", ...replaying },
    },
    {
      ...replays,
      name: "stalled consumers",
      connections: 16,
      behaviour: { kind: "stalled consumers", ...replaying },
    },
    {
      name: "tiered fetches",
      topic: TOPICS.tiered,
      connections: 10,
      behaviour: { kind: "consumers", partitionsPerFetch: 1, offsets: TIERED_OFFSETS },
    },
    {
      name: "share fetches",
      topic: TOPICS.large,
      connections: 6,
      behaviour: { kind: "share consumers", groups: SHARE_GROUPS },
    },
  ];
}

/** Traces only the threads that sync, so that the nodes' other calls keep their speed. */
function slowDisks(delayMs: number): Fault<OverloadSite> {
  return async ({ deployment: { nodes } }) => {
    const slow = { calls: ["fsync", "fdatasync"], delayMs, threadName: "libuv-worker" };
    const heals = await Promise.all(nodes.ids.map((id) => slowCalls(nodes.pidOf(id), slow)));
    const heal = () => Promise.all(heals.map((one) => one()));
    return { what: `every node syncs for ${delayMs} ms`, heal };
  };
}
