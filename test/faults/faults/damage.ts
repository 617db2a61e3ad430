// Faults that damage segment files.

import { open, rm, stat, truncate } from "node:fs/promises";
import { join } from "node:path";
import { unwrap } from "@odradek/client";
import { textOf } from "../../harness/commands.ts";
import { segmentsIn } from "../../harness/log_files.ts";
import { untilClear } from "../../harness/wait.ts";
import { outOfSync } from "../checks/replicas.ts";
import type { Run } from "../run.ts";
import { connectTo, logDirectoryOf, type NodeSite } from "../site.ts";
import type { VolumeSite } from "./disks.ts";
import type { Fault } from "./fault.ts";
import { kill, stopCleanly } from "./processes.ts";
import { leader, mainTopic, onlyNode, partitionsOf, type Selector, stillLed } from "./victims.ts";

/** A byte of a segment's first record: the batch header has 61. */
const FLIPPED_POSITION = 80;
/** Less than the size of any batch. */
const TORN_BYTES = 40;
const ELECTION_MS_MAX = 20_000;
const REPAIR_MS_MAX = 60_000;
const SCRUB_RATE = "odradek.scrub.bytes.per.second";

/** A broker is killed, and each of its logs loses its end, as after a power loss. */
export function tearTails(select: Selector): Fault<NodeSite> {
  return async (run) => {
    const victims = await select(run);
    const { length } = await partitionsOf(victims.site, mainTopic(run));
    const killed = await kill(async () => victims, stillLed)(run);
    for (let partition = 0; partition < length; partition++) {
      const folder = await replicaFolder(run, onlyNode(victims), partition);
      const last = (await segmentsIn(folder)).at(-1) as string;
      await truncate(last, Math.max(0, (await stat(last)).size - TORN_BYTES));
    }
    return { ...killed, what: `${killed.what}, its last batches torn` };
  };
}

/**
 * A bit flips on a leader's disk while scrubbing is off. `replicas verify` must find it, and a
 * follower that needs the batch must stay out of the ISR. The repair deletes the damaged replica.
 */
export const flipBitOfLeader: Fault<NodeSite> = async (run) => {
  const [site, topic] = [run.deployment, mainTopic(run)];
  const partition = run.random.below((await partitionsOf(site, topic)).length);
  const id = onlyNode(await leader({ partition })(run));
  const whileStopped = async (broker: number, change: (folder: string) => Promise<void>) => {
    await stopCleanly(run, site, broker);
    await change(await replicaFolder(run, broker, partition));
    await site.nodes.start(broker);
  };
  const remove = (folder: string): Promise<void> => rm(folder, { recursive: true });
  await setScrubbing(run, { set: { [SCRUB_RATE]: "0" } });
  await whileStopped(id, flipBit);
  const output = await textOf("replicas", "verify", "--bootstrap-server", site.operator.addresses);
  const isFound = RegExp(`^${topic}-${partition}: replica `, "m").test(output);
  await electPreferred(run, partition, id);
  const follower = site.nodes.brokers.find((other) => other !== id) as number;
  await whileStopped(follower, remove);
  return {
    what: `a bit flipped on the disk of broker ${id}`,
    async check() {
      const inSync = (await partitionsOf(site, topic))[partition]?.inSyncReplicas ?? [];
      return [
        ...(isFound ? [] : [`replicas verify does not find the damage in ${topic}-${partition}`]),
        ...(inSync.some((one) => one === follower) ? [`broker ${follower} has copied it`] : []),
      ];
    },
    async heal() {
      await setScrubbing(run, { unset: [SCRUB_RATE] });
      await whileStopped(id, remove);
    },
  };
};

async function setScrubbing(run: Run, configs: object): Promise<void> {
  await using cluster = connectTo(run.site.operator);
  const change = { type: "broker", name: "", ...configs } as const;
  unwrap((await cluster.admin.alterConfigs([change])).get(change));
}

/** A bit flips in a rolled segment of a running leader. Its scrubber must repair the segment. */
export function flipBitForScrubber(select: Selector): Fault<VolumeSite> {
  return async (run) => {
    const [id, site] = [onlyNode(await select(run)), run.deployment];
    const led = (await partitionsOf(site, mainTopic(run))).findIndex((one) => one.leader === id);
    const folder = await replicaFolder(run, id, Math.max(0, led));
    if ((await segmentsIn(folder)).length < 2) throw new Error(`"${folder}" has not rolled`);
    await flipBit(folder);
    const isZero = async (name: string): Promise<string | undefined> =>
      (await site.metric(id, name)) === 0 ? `${name} is 0` : undefined;
    return {
      what: `a bit flipped on the disk of node ${id}`,
      async heal() {
        await untilClear("a repair", () => isZero("odradek_scrub_repairs_total"), REPAIR_MS_MAX);
        const uncounted = await isZero("odradek_scrub_damaged_segments_total");
        if (uncounted !== undefined) run.fail(uncounted);
      },
    };
  };
}

async function replicaFolder(run: Run<NodeSite>, id: number, partition: number): Promise<string> {
  return join(await logDirectoryOf(run.deployment, id), `${mainTopic(run)}-${partition}`);
}

async function flipBit(replica: string): Promise<void> {
  await using file = await open((await segmentsIn(replica))[0] as string, "r+");
  const { buffer } = await file.read(new Uint8Array(1), 0, 1, FLIPPED_POSITION);
  await file.write(Uint8Array.of((buffer[0] ?? 0) ^ 1), 0, 1, FLIPPED_POSITION);
  await file.sync();
}

async function electPreferred(run: Run, partition: number, id: number): Promise<void> {
  const topic = mainTopic(run);
  await outOfSync(run.site, run.topics, REPAIR_MS_MAX);
  await using cluster = connectTo(run.site.operator);
  const otherLeader = async (): Promise<string | undefined> => {
    const current = (await partitionsOf(run.site, topic))[partition]?.leader;
    if (current === id) return undefined;
    await cluster.admin.electLeaders("preferred", [{ topic, partition }]);
    return `broker ${current} leads it`;
  };
  await untilClear(`broker ${id} to lead ${topic}-${partition}`, otherLeader, ELECTION_MS_MAX);
}
