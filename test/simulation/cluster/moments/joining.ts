// What goes wrong just as a replica is about to be in sync again. Two of three nodes are so all
// the while. Both begin alike: a follower is killed, and comes back; its way to the leader is cut,
// so that it is behind.
//
// It loses what it has (KIP-903):
// 1. That way is mended, and the one from the leader to the active controller is cut: the follower
//    catches up, and what the leader says of it is on its way.
// 2. The follower loses power, comes back as another incarnation, and can't reach its leader.
// 3. What the leader said of the incarnation before arrives.
//
// It is left behind (KIP-966):
// 1. Disks become slow: what the controller decides takes its time.
// 2. That way is mended for a moment: the follower catches up, and the leader asks for it.
// 3. It is cut again, and producers go on, before the controller has let the follower in.

import type { NodeId, Random } from "@odradek/base";
import type { Severed } from "@odradek/network/testing/simulated_network";
import { isActive, type PartitionImage } from "@odradek/metadata";
import type { SimulatedNode } from "../../node/composition.ts";
import { between, oneOf } from "../../workload/chances.ts";
import type { Machine } from "../../world/machine.ts";
import { activeOf, type ClusterFaults, isOf } from "../faults.ts";
import { idOf } from "../properties.ts";

type Node = Machine<SimulatedNode>;

const LOOK_MS = 50;
const BACK_MS_MAX = 8000;
/** Long enough for whoever looks who is in sync. */
const SHOWN_MS = 2000;

interface Roles {
  readonly active: Node;
  readonly leader: Node;
  readonly follower: Node;
}

interface Chance {
  readonly faults: ClusterFaults;
  readonly random: Random;
}

/** False: nothing has gone wrong, for not all are in sync. So with the next one. */
export async function loseWhileJoining(
  machines: readonly Node[],
  { faults, random }: Chance,
): Promise<boolean> {
  const roles = rolesOf(machines, random);
  if (roles === undefined) return false;
  if (await comesBack(roles, { faults, random })) await lose(roles, { faults, random });
  faults.repairLinks();
  return true;
}

export async function cutWhileJoining(
  machines: readonly Node[],
  { faults, random }: Chance,
): Promise<boolean> {
  const roles = rolesOf(machines, random);
  if (roles === undefined) return false;
  const slow = [roles.active, roles.follower];
  if (await comesBack(roles, { faults, random })) {
    for (const machine of slow) machine.setLatency(between(random, 500, 2000));
    faults.cutWays(() => false);
    const isOn = await faults.rest(between(random, 10, 300));
    faults.cutWays(bothWays(roles.leader, roles.follower));
    if (isOn) await faults.rest(between(random, 2000, 4000));
    for (const machine of slow) machine.setLatency(1);
  }
  faults.repairLinks();
  return true;
}

/** Killed, started again, and cut off from its leader. */
async function comesBack(
  { active, leader, follower }: Roles,
  { faults, random }: Chance,
): Promise<boolean> {
  faults.cutWays(bothWays(leader, follower));
  faults.crash(follower, "kill");
  return await isBack(faults, { active, leader, follower }) &&
    await faults.rest(between(random, 100, 1000));
}

async function lose(roles: Roles, { faults, random }: Chance): Promise<void> {
  const { leader, follower } = roles;
  const isReplication = bothWays(leader, follower);
  const isTold = oneWay(leader, roles.active);
  faults.cutWays(isTold);
  if (!await faults.rest(between(random, 100, 1500))) return;
  const before = brokerOf(roles)?.epoch ?? -1;
  faults.cutWays((from, to) => isTold(from, to) || isReplication(from, to));
  faults.crash(follower, "power loss");
  if (!await faults.rest(between(random, 20, 200))) return;
  if (!follower.hasProcess) follower.powerOn();
  if (!await isBack(faults, roles, before)) return;
  faults.cutWays(isReplication);
  await faults.rest(SHOWN_MS);
}

function oneWay(one: Node, other: Node): Severed {
  const [isFrom, isTo] = [isOf(one), isOf(other)];
  return (from, to) => isFrom(from) && isTo(to);
}

function bothWays(one: Node, other: Node): Severed {
  const [there, back] = [oneWay(one, other), oneWay(other, one)];
  return (from, to) => there(from, to) || back(from, to);
}

/** Undefined: somebody is not in sync, or nobody could be the leader. */
function rolesOf(machines: readonly Node[], random: Random): Roles | undefined {
  const active = activeOf(machines);
  if (active === undefined || machines.some(({ program }) => program === undefined)) return;
  const partitions = partitionsOf(active);
  if (partitions.some(({ isr }) => isr.length < machines.length)) return undefined;
  const leaders = machines.filter((one) =>
    one !== active && partitions.some((partition) => partition.leader === idOf(one.name))
  );
  if (leaders.length === 0) return undefined;
  const leader = oneOf(random, leaders);
  const follower = machines.find((one) => one !== active && one !== leader) as Node;
  return { active, leader, follower };
}

/** The follower serves, and the controller knows. `after`: in a later incarnation than that. */
async function isBack(
  faults: ClusterFaults,
  roles: Roles,
  after = Number.NEGATIVE_INFINITY,
): Promise<boolean> {
  const { active, follower } = roles;
  // The controller may not have heard yet that it was gone.
  let isGone = after >= 0;
  for (let ms = 0; ms < BACK_MS_MAX; ms += LOOK_MS) {
    if (!await faults.rest(LOOK_MS)) return false;
    if (active.program?.controller.isActive !== true) return false;
    const broker = brokerOf(roles);
    const isThere = broker !== undefined && isActive(broker) && broker.epoch > after;
    if (!isThere) isGone = true;
    else if (isGone && follower.program !== undefined) return true;
  }
  return false;
}

function brokerOf({ active, follower }: Roles) {
  return active.program?.controller.image.brokers.get(idOf(follower.name) as NodeId);
}

/** As a controller has them. */
function partitionsOf({ program }: Node): PartitionImage[] {
  const topics = program?.controller.image.topics.values() ?? [];
  return [...topics].flatMap(({ partitions }) => [...partitions]);
}
