// After the faults, uploads and local retention catch up, and the bucket is left without garbage.

import { sleep } from "@odradek/base";
import type { World } from "../../world/world.ts";
import type { Manifests, TieredReplica } from "./manifests.ts";

const NAME = "tiering_progress";

const LIMIT_MS = 60_000;
const POLL_MS = 1000;

export function checkUploaded(world: World, manifests: Manifests): Promise<void> {
  return eventually(world, () => manifests.replicas().map(backlogOf).find(Boolean));
}

/** Neither an orphan nor an object of a deleted topic or a former tiering id may remain. */
export function checkSwept(world: World, manifests: Manifests): Promise<void> {
  return eventually(world, () => {
    const [key] = manifests.garbage();
    return key && `no manifest names ${key}`;
  });
}

function backlogOf({ node, partition, remote }: TieredReplica): string | undefined {
  const { segments, sizeBytes, config } = partition.log;
  if (remote === undefined || config.tiering?.isCopyDisabled !== false) return undefined;
  const { endOffset } = remote.highest;
  const subject = `${remote.name} is uploaded below ${endOffset}, and ${node}`;
  const closedEnd = segments.at(-1)?.baseOffset ?? 0;
  if (partition.isLeader && closedEnd > endOffset) {
    return `${subject} has closed segments below ${closedEnd}`;
  }
  const [first, second] = segments;
  const limit = config.tiering.localRetentionBytes;
  if (!first || !second || second.baseOffset > endOffset || limit < 0) return undefined;
  const isExcess = sizeBytes - first.sizeBytes >= limit;
  return isExcess ? `${subject} keeps its segment ${first.baseOffset}` : undefined;
}

async function eventually(world: World, findProblem: () => string | undefined): Promise<void> {
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    const problem = findProblem();
    if (problem === undefined) return;
    world.expect(
      waitedMs < LIMIT_MS,
      NAME,
      () => `After ${LIMIT_MS} ms without faults, ${problem}`,
    );
    await sleep(world.clock, POLL_MS);
  }
}
