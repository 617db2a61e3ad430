// Faults of a node's volume: it fills up, fails, freezes or loses power.

import type { Volume } from "../../harness/faults/volume.ts";
import type { NodeSite, ProcessSite } from "../site.ts";
import { pause } from "../../harness/wait.ts";
import type { Fault } from "./fault.ts";
import { onlyNode, type Selector, stillInSync } from "./victims.ts";

export interface FillableSite extends NodeSite {
  volumeOf(id: number): Pick<Volume, "fill" | "free"> | undefined;
}

export interface VolumeSite extends ProcessSite {
  volumeOf(id: number): Volume;
  /** Returns the value of a node's metric, summed over its labels. */
  metric(id: number, name: string): Promise<number>;
}

/** The time that a node gets to exit after its directory has thawed. */
const EXIT_MS = 3000;

/** A foreign file takes all free space. */
export function fillVolume(select: Selector): Fault<FillableSite> {
  return async (run) => {
    const id = onlyNode(await select(run));
    const volume = run.deployment.volumeOf(id);
    if (volume === undefined) throw new Error(`Node ${id} has no volume of its own`);
    await volume.fill();
    return { what: `no free space for broker ${id}`, heal: () => volume.free() };
  };
}

/** All reads and writes fail with EIO. The repair is an empty device. */
export function failDevice(select: Selector): Fault<VolumeSite> {
  return async (run) => {
    const victims = await select(run);
    const [id, site] = [onlyNode(victims), run.deployment];
    await site.volumeOf(id).failDevice();
    return {
      what: `the device of node ${id} fails`,
      check: () => stillInSync(run, victims),
      async heal() {
        await site.nodes.kill(id);
        acceptExit(site, id);
        await site.volumeOf(id).replaceDevice();
        await site.nodes.start(id);
      },
    };
  };
}

/** All nodes stop at the same moment, and their volumes keep only what has reached the devices. */
export const cutPower: Fault<VolumeSite> = async ({ deployment: { nodes, volumeOf } }) => {
  for (const id of nodes.ids) nodes.signal(id, "SIGSTOP");
  await Promise.all(nodes.ids.map((id) => volumeOf(id).cutPower()));
  await Promise.all(nodes.ids.map((id) => nodes.kill(id)));
  return {
    what: "all nodes lose power",
    async heal() {
      await Promise.all(nodes.ids.map((id) => volumeOf(id).restorePower()));
      await Promise.all(nodes.ids.map((id) => nodes.start(id)));
    },
  };
};

/** All writes block. */
export function freezeVolume(select: Selector): Fault<VolumeSite> {
  return async (run) => {
    const victims = await select(run);
    const [id, site] = [onlyNode(victims), run.deployment];
    const frozen = run.cleanup.use(new AsyncDisposableStack());
    await site.volumeOf(id).freeze();
    // An interrupted run cannot kill the node until the volume has thawed.
    frozen.defer(() => site.volumeOf(id).thaw());
    return {
      what: `the file system of node ${id} is frozen`,
      check: () => stillInSync(run, victims),
      async heal() {
        await frozen.disposeAsync();
        await pause(EXIT_MS);
        if (acceptExit(site, id)) await site.nodes.start(id);
      },
    };
  };
}

/** A node exits when it has given up on its only directory. Returns whether it has. */
function acceptExit({ nodes }: ProcessSite, id: number): boolean {
  const index = nodes.unexpectedExits.findIndex((exit) => exit.startsWith(`node ${id} `));
  if (index >= 0) nodes.unexpectedExits.splice(index, 1);
  return index >= 0;
}
