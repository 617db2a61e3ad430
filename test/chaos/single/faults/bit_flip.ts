// A bit of what a leader has on disk is another one. `replicas verify` finds it, and a follower
// that has to copy it refuses: only who has all of it counts as in sync. The damaged replica is
// healed by taking it away.

import { open, rm } from "node:fs/promises";
import { join } from "node:path";
import { textOf } from "../../../harness/commands.ts";
import { segmentsIn } from "../../../harness/log_files.ts";
import { pause } from "../../../harness/wait.ts";
import { untilInSync } from "../../settled.ts";
import { BROKERS } from "../clusters/racked_cluster.ts";
import { type Fault, type Led, ledPartitions, type Scene, someLed } from "../fault.ts";

/** Behind the header of the first batch, which is 61 bytes: in its first record. */
const PLACE = 80;
const LOOK_MS = 100;
const LEADS_MS_MAX = 20_000;
const IN_SYNC_MS_MAX = 60_000;

export const bitFlip: Fault = {
  unavailableMsMax: 5000,
  async begin(scene) {
    const { cluster, topic } = scene;
    const { partition, leader } = await someLed(scene);
    const name = `${topic}-${partition}`;
    await cluster.stop(leader);
    await flip((await segmentsIn(join(await cluster.folderOf(leader), name)))[0] as string);
    await cluster.restart(leader);
    const at = ["--bootstrap-server", cluster.addresses];
    const found = (await textOf("replicas", "verify", ...at)).split("\n")
      .some((line) => line.startsWith(`${name}: replica `));
    await leads(scene, { partition, leader });
    const follower = BROKERS.find((id) => id !== leader) as number;
    await withoutReplica(scene, { broker: follower, name });
    return {
      what: `a bit flipped on the disk of broker ${leader}`,
      async problems() {
        const { inSync } = (await ledPartitions(scene))[partition] as Led;
        return [
          ...found ? [] : [`replicas verify does not find what is damaged in ${name}`],
          ...inSync.includes(follower) ? [`broker ${follower} has copied what is damaged`] : [],
        ];
      },
      heal: () => withoutReplica(scene, { broker: leader, name }),
    };
  },
};

async function flip(path: string): Promise<void> {
  const file = await open(path, "r+");
  try {
    const byte = new Uint8Array(1);
    await file.read(byte, 0, 1, PLACE);
    await file.write(Uint8Array.of((byte[0] ?? 0) ^ 1), 0, 1, PLACE);
  } finally {
    await file.close();
  }
}

/** Again, as the first of its replicas. */
async function leads(
  scene: Scene,
  { partition, leader }: Pick<Led, "partition" | "leader">,
): Promise<void> {
  const { admin, topic } = scene;
  await untilInSync(admin, { topic, replicas: BROKERS.length, msMax: IN_SYNC_MS_MAX });
  const deadline = Date.now() + LEADS_MS_MAX;
  while ((await ledPartitions(scene))[partition]?.leader !== leader) {
    if (Date.now() > deadline) throw new Error(`Broker ${leader} does not lead ${partition} again`);
    await admin.electLeaders("preferred", [{ topic, partition }]);
    await pause(LOOK_MS);
  }
}

/** The broker is restarted, and has to copy all of that partition. */
async function withoutReplica(
  { cluster }: Scene,
  { broker, name }: { readonly broker: number; readonly name: string },
): Promise<void> {
  await cluster.stop(broker);
  await rm(join(await cluster.folderOf(broker), name), { recursive: true });
  await cluster.restart(broker);
}
