// Outages of one volume that lose no data: I/O errors, operations that hang, no free space.

import type { Access } from "@odradek/log/testing/simulated_faults";
import { between, oneOf } from "../../workload/chances.ts";
import { volumesOf } from "../properties.ts";
import type { Outage } from "./outage.ts";

const EVERYTHING: readonly Access[] = ["read", "write", "sync"];

export const failDisk: Outage = ({ victim, layout, random, report }) => {
  const volume = oneOf(random, volumesOf(layout));
  const accesses = oneOf<readonly Access[]>(random, [["read"], ["write"], ["sync"], EVERYTHING]);
  report("failing disks", `${volume} returns I/O errors for ${accesses.join(", ")}`);
  return victim.disk.faults.fail(volume, accesses);
};

export const hangDisk: Outage = ({ victim, layout, faults, random, report }) => {
  const volume = oneOf(random, volumesOf(layout));
  const accesses = oneOf<readonly Access[]>(random, [["sync"], EVERYTHING]);
  report("hung disks", `${volume} hangs for ${accesses.join(", ")}`);
  return faults.stalled(victim.disk.faults.hang(volume, accesses));
};

/** The volume is full at once, or after a few more writes. */
export const fillDisk: Outage = ({ victim, layout, random, report }) => {
  const { faults } = victim.disk;
  const volume = oneOf(random, volumesOf(layout));
  const freeBytes = oneOf(random, [0, between(random, 1, 5000)]);
  report("full disks", `${volume} has ${freeBytes} bytes left`);
  if (freeBytes === 0) return faults.fill(volume);
  return faults.limit(volume, faults.usedBytes(volume) + freeBytes);
};
