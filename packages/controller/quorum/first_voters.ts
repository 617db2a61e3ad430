// The voters that a node knows at its start. At kraft.version 1 (KIP-853) they are those of the
// newest snapshot and the log, whatever is configured: an outdated list could split the quorum.

import { type NodeId, type Uuid, ZERO_UUID } from "@odradek/base";
import { metadataBatch } from "@odradek/metadata";
import {
  type RaftEndpoint,
  type Voter,
  VoterHistory,
  type VotersAt,
  VoterSet,
} from "@odradek/raft";
import type { LoadedSnapshot } from "../snapshots/load.ts";
import { votersAmong, votersIn } from "./control_batches.ts";
import { checkStaticVoters, type StaticVotersContext } from "./history/static_voters.ts";
import { visitBatches } from "./log/stored_batches.ts";

export interface VotersSource extends StaticVotersContext {
  readonly directoryId: Uuid;
  /** Where this node listens for the others. */
  readonly endpoints: readonly RaftEndpoint[];
  readonly loaded: LoadedSnapshot | undefined;
}

/** The values of the feature kraft.version that this version works with. */
export const KRAFT_VERSIONS: Voter["kraftVersions"] = { min: 0, max: 1 };

/** Closes the log and throws Fault "configuration" if the configured voters are not safe. */
export async function firstVoters(source: VotersSource): Promise<VoterHistory> {
  const { node, loaded, log, warn } = source;
  const logged: VotersAt[] = [];
  let kraftVersion = loaded?.state.image.kraftVersion ?? 0;
  await visitBatches(log, loaded?.endOffset ?? 0, (batch) => {
    if (!batch.isControl) return;
    logged.push(...votersIn([batch]));
    kraftVersion = metadataBatch(batch).kraftVersion ?? kraftVersion;
  });
  const isStatic = node.quorum.kind === "static";
  const fromConfig = (isStatic ? configured : alone)(source);
  if (kraftVersion === 0) {
    await checkStaticVoters(fromConfig, source).catch(async (error: unknown) => {
      await log.close();
      throw error;
    });
    if (isStatic) return VoterHistory.of(fromConfig);
  }
  const voters = votersAmong(loaded?.control ?? []) ?? fromConfig;
  const history = new VoterHistory([{ offset: undefined, voters }, ...logged]);
  if (isStatic) {
    const ids = [...history.latest].map(({ id }) => id).join(", ");
    warn(
      `controller.quorum.voters is ignored: the metadata log has kraft.version ${kraftVersion} ` +
        `and the voters ${ids}. Replace the key with controller.quorum.bootstrap.servers`,
    );
  }
  return history;
}

/** Directories are not known then (KIP-853). */
function configured({ node }: VotersSource): VoterSet {
  if (node.quorum.kind !== "static") return new VoterSet([]);
  const name = node.controllerListenerNames[0] ?? "CONTROLLER";
  return new VoterSet(node.quorum.voters.map(({ id, host, port }) => ({
    id,
    directoryId: ZERO_UUID,
    endpoints: [{ name, host, port }],
    kraftVersions: KRAFT_VERSIONS,
  })));
}

/** A node that is its own quorum votes, also where nothing says so; others have to learn it. */
function alone({ node, directoryId, endpoints }: VotersSource): VoterSet {
  if (node.quorum.kind !== "alone") return new VoterSet([]);
  const id: NodeId = node.nodeId;
  return new VoterSet([{ id, directoryId, endpoints, kraftVersions: KRAFT_VERSIONS }]);
}
