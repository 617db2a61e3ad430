// Outages in which a node restarts with other data than it had: an empty volume, a stale copy of a
// volume, or a partition on two disks. They are isolated, so the other nodes have every record.

import { ADMINISTERED } from "../../administration/administrator.ts";
import { between, oneOf } from "../../workload/chances.ts";
import { volumesOf } from "../properties.ts";
import { backUp, restore, rollBack } from "./backups.ts";
import type { Node, Outage, OutageContext } from "./outage.ts";

const POLL_MS = 50;

export const wipeVolumes: Outage = async (context) => {
  const { victim, report } = context;
  const volumes = someVolumes(context);
  report("wiped volumes", `will restart with empty ${volumes.join(", ")}`);
  const wipe = (): void => {
    for (const volume of volumes) restore(victim.disk, volume, []);
  };
  // If the others crash too and do not flush, the controller waits for the original volume.
  await restartWith(context, wipe, { mayKillOthers: context.faults.isSynced });
  return () => undefined;
};

/** The copy is taken from the running node, or after a clean shutdown or a kill. */
export const restoreVolumes: Outage = async (context) => {
  const { victim, random, faults, report } = context;
  const volumes = someVolumes(context);
  const copy = () => volumes.map((volume) => ({ volume, backup: backUp(victim.disk, volume) }));
  let copies = copy();
  if (random.below(3) === 0) await whileDown(context, () => (copies = copy()));
  if (!(await faults.rest(between(random, 2000, 10_000)))) return undefined;
  if (!(await context.untilInSync())) return undefined;
  const putBack = oneOf(random, [restore, restore, rollBack]);
  const what = `${putBack === restore ? "copies" : "snapshots"} of ${volumes.join(", ")}`;
  report("volumes restored from stale copies", `will restart with old ${what}`);
  await restartWith(context, () => {
    for (const { volume, backup } of copies) putBack(victim.disk, volume, backup);
  });
  return () => undefined;
};

/** An operator has copied a partition to the other disk. The node must never use that copy. */
export const duplicatePartition: Outage = async (context) => {
  const { world, victim, layout, random, faults, watch, report } = context;
  // The administrator may move or delete the original of one of its own partitions meanwhile.
  const used = [...(victim.program?.partitions() ?? [])].filter(
    ({ log, topic }) =>
      log.endOffset > 0 && !ADMINISTERED.includes(topic) && !topic.startsWith("tiered-"),
  );
  if (layout.logDirs.length < 2 || used.length === 0) return undefined;
  const { topic, partition, directory, log } = oneOf(random, used);
  const copiedEnd = log.endOffset;
  const name = `${topic}-${partition}`;
  const stale = `${layout.logDirs.find((path) => path !== directory.path)}/${name}`;
  const backup = backUp(victim.disk, `${directory.path}/${name}`);
  if (!(await faults.rest(between(random, 2000, 8000)))) return undefined;
  // Until the original has committed more, the node may keep either.
  const isStale = [...(victim.program?.partitions() ?? [])].some(
    (one) => one.topic === topic && one.partition === partition && one.highWatermark > copiedEnd,
  );
  if (!isStale) return undefined;
  report("partitions on two disks", `will restart with a stale copy in ${stale}`);
  await restartWith(context, () => restore(victim.disk, stale, backup));
  const watcher = {
    operation: (operation: string, path: string) =>
      world.expect(
        operation !== "write" || !path.startsWith(`${stale}/`),
        "replicas",
        () => `${victim.name} writes to the stale copy ${stale}`,
      ),
  };
  victim.watchers.push(watcher);
  return () => {
    victim.crash("kill");
    victim.disk.tree.remove(stale);
    victim.disk.tree.parent(stale).synced.delete(name);
    victim.watchers.splice(victim.watchers.indexOf(watcher), 1);
    watch.reread(victim);
  };
};

function someVolumes({ layout, random }: OutageContext): readonly string[] {
  const all = volumesOf(layout);
  return random.below(2) === 0 ? all : [oneOf(random, all)];
}

/**
 * Changes the victim's files between two of its processes. In most cases the other nodes are
 * killed at that moment, so that the victim's replicas are candidates in the next elections.
 */
async function restartWith(
  context: OutageContext,
  change: () => void,
  { mayKillOthers = true } = {},
): Promise<void> {
  const { victim, machines, random, faults, watch } = context;
  const changeAndReread = (): void => {
    change();
    watch.reread(victim);
  };
  if (random.below(3) === 0 || !mayKillOthers) return await whileDown(context, changeAndReread);
  // A voter that loses its log must not be needed for a committed metadata record.
  while (!haveSameMetadata(machines)) if (!(await faults.rest(POLL_MS))) return;
  for (const machine of machines) faults.crash(machine, "kill");
  changeAndReread();
}

/** Stops or kills the victim, and calls `action` before it starts again. */
async function whileDown({ victim, random }: OutageContext, action: () => void): Promise<void> {
  if (!victim.hasProcess) return action();
  const { promise, resolve } = Promise.withResolvers<void>();
  const watcher = { ended: () => resolve() };
  victim.watchers.push(watcher);
  if (random.below(2) === 0 || !victim.stop()) victim.crash("kill");
  await promise;
  victim.watchers.splice(victim.watchers.indexOf(watcher), 1);
  action();
}

function haveSameMetadata(machines: readonly Node[]): boolean {
  const ends = new Set(machines.map(({ program }) => program?.controller.image.endOffset));
  return ends.size === 1 && !ends.has(undefined);
}
