// The voters that a node knows at its start. At kraft.version 1 (KIP-853) they are those of the
// newest snapshot and the log, and a configured list must agree: another could split the quorum.

import { addressText, Fault, type NodeId, type Uuid, ZERO_UUID } from "@odradek/base";
import { metadataBatch } from "@odradek/metadata";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import {
  isDynamic,
  type RaftEndpoint,
  type Voter,
  VoterHistory,
  type VotersAt,
  VoterSet,
} from "@odradek/raft";
import type { LoadedSnapshot } from "../snapshots/load.ts";
import { votersAmong, votersIn } from "./control_batches.ts";
import { checkStaticVoters, idsText, type StaticVotersContext } from "./history/static_voters.ts";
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
  try {
    return await readVoters(source);
  } catch (error) {
    await source.log.close();
    throw error;
  }
}

async function readVoters(source: VotersSource): Promise<VoterHistory> {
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
    await checkStaticVoters(fromConfig, source);
    if (isStatic) return VoterHistory.of(fromConfig);
  }
  const voters = votersAmong(loaded?.control ?? []) ?? fromConfig;
  const history = new VoterHistory([{ offset: undefined, voters }, ...logged]);
  if (isStatic) {
    const fault = otherVotersFault(node, history.latest);
    if (fault !== undefined) throw fault;
    warn(
      `The quorum is dynamic, and has the voters ${idsOf(history.latest)}. Replace ` +
        "controller.quorum.voters with controller.quorum.bootstrap.servers",
    );
  }
  return history;
}

/** The error if `controller.quorum.voters` differs from the voters of a dynamic quorum. */
export function otherVotersFault({ quorum }: NodeConfig, voters: VoterSet): Fault | undefined {
  if (quorum.kind !== "static" || !isDynamic(voters)) return undefined;
  const wanted = idsText(quorum.voters.map(({ id }) => id));
  const actual = idsOf(voters);
  // While a voter is replaced, it is missing from the log, and all nodes must be able to restart.
  const isListed = [...voters].every(({ id }) => quorum.voters.some((one) => one.id === id));
  const missingMax = voters.size > 1 ? 1 : 0;
  if (isListed && quorum.voters.length - voters.size <= missingMax) return undefined;
  const servers = quorum.voters.map(addressText).join(",");
  return new Fault(
    "configuration",
    `controller.quorum.voters lists ${wanted}, but the cluster has a dynamic quorum with the ` +
      `voters ${actual}, which that key cannot change. On all nodes, replace it with ` +
      `controller.quorum.bootstrap.servers=${servers}. New controllers become voters with ` +
      "controller.quorum.auto.join.enable=true. If new nodes have already started with this " +
      "list, they may have formed a separate cluster: see docs/deploy/grow.md",
  );
}

function idsOf(voters: VoterSet): string {
  return idsText([...voters].map(({ id }) => id));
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
