// The group of the Kafka Streams application, as its coordinator describes it.

import type { Cluster } from "@odradek/client";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { StreamsGroupDescribe } from "@odradek/protocol/messages/streams_group_describe";
import { pause } from "../chaos/settled.ts";
import type { RestartedProgram } from "./restarted_program.ts";

const INSTANCES = 2;
const WAIT_MS_MAX = 300_000;
const POLL_MS = 500;

export async function coordinatorOf(cluster: Cluster, groupId: string): Promise<number> {
  const request = { keyType: 0, coordinatorKeys: [groupId] };
  const [found] = (await cluster.ask("any", FindCoordinator, request)).coordinators;
  if (found?.errorCode === 0) return found.nodeId;
  throw new Error(`FindCoordinator for ${groupId} failed with error ${found?.errorCode}`);
}

/** Waits until the group is stable and each instance has active and standby tasks. Describes it. */
export async function waitForStandbys(
  cluster: Cluster,
  groupId: string,
  programs: readonly RestartedProgram[],
): Promise<string> {
  const deadline = Date.now() + WAIT_MS_MAX;
  for (;;) {
    // Requests fail while a node is down or a coordinator loads.
    const { isReady, summary } = await describe(cluster, groupId).catch((error: unknown) => ({
      isReady: false,
      summary: String(error),
    }));
    if (isReady) return summary;
    if (Date.now() > deadline) {
      const logs = programs.map(({ name, remarks }) => `${name}:\n${remarks}`).join("\n");
      throw new Error(`The group did not become stable with standbys: ${summary}\n${logs}`);
    }
    await pause(POLL_MS);
  }
}

async function describe(cluster: Cluster, groupId: string) {
  const request = { groupIds: [groupId], includeAuthorizedOperations: false };
  const node = await coordinatorOf(cluster, groupId);
  const [group] = (await cluster.ask({ node }, StreamsGroupDescribe, request)).groups;
  const counts = (group?.members ?? []).map(({ assignment: { activeTasks, standbyTasks } }) =>
    [activeTasks, standbyTasks].map((list) => list.flatMap((ids) => ids.partitions).length),
  );
  const isReady =
    group?.groupState === "Stable" && counts.length === INSTANCES && !counts.flat().includes(0);
  const tasks = counts.map(([active, standby]) => `${active} active and ${standby} standby tasks`);
  return {
    isReady,
    summary: `${group?.groupState} at epoch ${group?.groupEpoch}: ${tasks.join("; ")}`,
  };
}
