// Plans the removal of a node, running or dead: its replicas, its vote and its registration.

import type { Cluster } from "@odradek/client";
import { DEFAULT_MAX_DISK_USAGE } from "@odradek/metadata/balancing/layout";
import type { BalancePlan, DirectoryMove, PartitionMove } from "@odradek/metadata/balancing/types";
import { brokerSpace } from "@odradek/metadata/balancing/volumes";
import { permissionObstacles } from "../assessment/permissions.ts";
import { movePermissions, planDrain } from "../balance/plan.ts";
import { healthyVoters, NO_ACTIVE_CONTROLLER } from "../health/can_stop.ts";
import { voterRemovalObstacle } from "../health/voter_removal.ts";
import {
  hasSubject,
  type IntentSubject,
  intentAssumptions,
  type RecordedIntent,
  readIntents,
} from "../intent.ts";
import { type OperationPlan, type PreviewOptions, withMissingPermissions } from "../operation.ts";
import {
  brokerOf,
  type ClusterSnapshot,
  overridableUnknown,
  partitionName,
  type PartitionSnapshot,
  voterOf,
} from "../snapshot/snapshot.ts";
import { type UnknownOptions, withUnknown } from "../snapshot/unknown.ts";
import { counted, nodeNames, percent, sizeText } from "../texts.ts";

export interface DecommissionRequest extends UnknownOptions {
  readonly id: number;
  /** Accepts fewer racks, nearly full disks, a static voter and replicas of deleted topics. */
  readonly force?: boolean | undefined;
}

export interface DecommissionPlan extends OperationPlan {
  readonly id: number;
  /** The moves that have not started yet. */
  readonly moves: readonly PartitionMove[];
  /** The log directories for the new replicas, on brokers that have several. */
  readonly directoryMoves: readonly DirectoryMove[];
  readonly bytesToCopy: number;
}

type Checks = Pick<OperationPlan, "warnings" | "obstacles"> & {
  /** Obstacles that `force` turns into warnings. */
  readonly risks: readonly string[];
};

const NO_STEPS = {
  moves: [],
  directoryMoves: [],
  bytesToCopy: 0,
  steps: [],
  warnings: [],
  obstacles: [],
} as const;

/** The partitions that have a replica on a broker. */
export function hostedBy({ partitions }: ClusterSnapshot, id: number): PartitionSnapshot[] {
  return partitions.filter(({ replicas }) => replicas.includes(id));
}

export function decommissionSubject(id: number): IntentSubject {
  return { kind: "decommission", target: `${id}` };
}

export async function readDecommissionIntents(
  cluster: Cluster,
  id: number,
): Promise<RecordedIntent[]> {
  return (await readIntents(cluster)).filter(hasSubject(decommissionSubject(id)));
}

/** Also checks the user's permissions, so that a run does not fail after it has set the cordon. */
export async function checkedDecommissionPlan(
  cluster: Cluster,
  snapshot: ClusterSnapshot,
  request: DecommissionRequest & PreviewOptions,
): Promise<DecommissionPlan> {
  const { id } = request;
  const planned = planDecommission(snapshot, request);
  const intents = await readDecommissionIntents(cluster, id);
  const takeover =
    intents.length === 0 ? [] : [`Take over the unfinished decommission of node ${id}`];
  const broker = brokerOf(snapshot, id);
  // The id may have been given to another machine.
  const assumptions = {
    [`the address of broker ${id}`]: broker ? `${broker.host}:${broker.port}` : "none",
    [`the directory id of voter ${id}`]: voterOf(snapshot, id)?.directoryId ?? "none",
    ...intentAssumptions(intents),
  };
  const plan = { ...planned, steps: [...takeover, ...planned.steps], assumptions };
  if (plan.steps.length === 0) return plan;
  const cordons = broker?.state === "live" && !broker.isCordoned;
  const missing = await permissionObstacles(cluster, [
    ...movePermissions(plan.moves, snapshot.partitions),
    ...(cordons ? [{ operation: "AlterConfigs" } as const] : []),
  ]);
  return withMissingPermissions(plan, missing, request);
}

export function planDecommission(
  snapshot: ClusterSnapshot,
  request: DecommissionRequest,
): DecommissionPlan {
  const plan = { clusterId: snapshot.clusterId, ...planFromKnown(snapshot, request) };
  return withUnknown(plan, overridableUnknown(snapshot), request);
}

function planFromKnown(
  snapshot: ClusterSnapshot,
  { id, force = false }: DecommissionRequest,
): DecommissionPlan {
  const nothing = { id, ...NO_STEPS };
  if (snapshot.quorum === null) return { ...nothing, obstacles: [NO_ACTIVE_CONTROLLER] };
  const [broker, hosted] = [brokerOf(snapshot, id), hostedBy(snapshot, id)];
  const isVoter = voterOf(snapshot, id) !== undefined;
  if (broker === undefined && !isVoter && hosted.length === 0) {
    // An interrupted run leaves a dedicated controller running as an observer.
    if (isRunningObserver(snapshot, id))
      return { ...nothing, steps: [`Stop and unregister controller ${id}`] };
    return { ...nothing, warnings: [`Node ${id} is not a broker or voter, and has no replicas`] };
  }
  const { moves, directoryMoves, unplaceable, brokers } = planDrain(snapshot, id);
  const bytesToCopy = moves.reduce((sum, { bytes }) => sum + bytes, 0);
  const inFlight = hosted.filter(({ removing }) => removing.includes(id));
  const steps = [
    broker?.state === "live" && !broker.isCordoned && `Cordon broker ${id}`,
    inFlight.length > 0 && `Finish reassigning ${partitionsText(inFlight)}`,
    moves.length > 0 && `Reassign ${partitionsText(moves)}, copying ${sizeText(bytesToCopy)}`,
    isVoter && snapshot.quorum.isDynamic && `Remove node ${id} from the voters`,
    broker !== undefined && broker.state !== "fenced" && `Wait until node ${id} is stopped`,
    broker !== undefined && `Unregister broker ${id}`,
  ].filter((step) => step !== false);
  const checks = [
    checkPlacement(snapshot, id, unplaceable),
    checkHiddenTopics(snapshot, id),
    checkRacks(snapshot, moves),
    checkSpace(snapshot, brokers),
    checkCordon(snapshot, id),
    checkVote(snapshot, id),
  ];
  const risks = checks.flatMap((one) => one.risks);
  const warnings = [...checks.flatMap((one) => one.warnings), ...(force ? risks : [])];
  const obstacles = [
    ...checks.flatMap((one) => one.obstacles),
    ...(force ? [] : risks.map((risk) => `${risk}. Use --force to accept this`)),
  ];
  return { id, moves, directoryMoves, bytesToCopy, steps, warnings, obstacles };
}

export function isRunningObserver({ quorum }: ClusterSnapshot, id: number): boolean {
  return quorum?.fetchingObservers?.includes(id) === true;
}

function partitionsText(partitions: readonly { topic: string; partition: number }[]): string {
  return counted("partition", partitions.map(partitionName));
}

function checkPlacement(
  snapshot: ClusterSnapshot,
  id: number,
  unplaceable: ReturnType<typeof planDrain>["unplaceable"],
): Checks {
  const offline = hostedBy(snapshot, id).filter(({ leader }) => leader === null);
  const offlineNames = new Set(offline.map(partitionName));
  const others = unplaceable.filter((one) => !offlineNames.has(partitionName(one)));
  const obstacles = [...Map.groupBy(others, ({ reason }) => reason)].map(
    ([reason, some]) => `Cannot reassign ${partitionsText(some)}: ${reason}`,
  );
  if (offline.length > 0) {
    obstacles.push(
      `There is no leader to copy ${partitionsText(offline)} from. Start a broker that has the ` +
        "records. If they are lost, run an unclean odradek leader-election where another " +
        "replica exists, or delete the topic",
    );
  }
  return { warnings: [], obstacles, risks: [] };
}

/** Metadata omits the topics that the user may not describe, but DescribeLogDirs lists them. */
function checkHiddenTopics(snapshot: ClusterSnapshot, id: number): Checks {
  const visible = new Set(snapshot.partitions.map(({ topic }) => topic));
  const stored = brokerOf(snapshot, id)?.logDirs.flatMap(({ replicas }) => replicas) ?? [];
  const hidden = stored.filter(({ topic }) => !visible.has(topic));
  const risk =
    `Broker ${id} stores ${partitionsText(hidden)} that would not move: their topics are being ` +
    "deleted, or you lack the Describe permission on them";
  const found = hidden.length > 0 ? [risk] : [];
  // If topics are known to be hidden, `allowUnknown` alone decides.
  const isExplained = snapshot.unknown?.some(({ subject }) => subject === "topics");
  return { warnings: isExplained ? found : [], obstacles: [], risks: isExplained ? [] : found };
}

function checkRacks({ brokers }: ClusterSnapshot, moves: readonly PartitionMove[]): Checks {
  const racks = new Map(brokers.map(({ id, rack }) => [id, rack]));
  const spread = (ids: readonly number[]): number =>
    new Set(ids.flatMap((id) => racks.get(id) ?? [])).size;
  const narrower = moves.filter(({ from, to }) => spread(to) < spread(from));
  const risks = narrower.length > 0 ? [`${partitionsText(narrower)} would span fewer racks`] : [];
  return { warnings: [], obstacles: [], risks };
}

/** A broker with a full disk rejects all producers. */
function checkSpace(snapshot: ClusterSnapshot, changes: BalancePlan["brokers"]): Checks {
  const risks = changes.flatMap(({ id, before, after }) => {
    const directories = brokerOf(snapshot, id)?.logDirs.filter(({ isOnline }) => isOnline);
    const space = brokerSpace(directories ?? []);
    if (space === undefined || after.bytes <= before.bytes) return [];
    const usage = (space.usedBytes + after.bytes - before.bytes) / space.totalBytes;
    if (usage <= DEFAULT_MAX_DISK_USAGE) return [];
    return [`The disks of broker ${id} would be ${percent(usage)} full`];
  });
  return { warnings: [], obstacles: [], risks };
}

function checkCordon(snapshot: ClusterSnapshot, id: number): Checks {
  const broker = brokerOf(snapshot, id);
  const paths = broker?.logDirs.filter((dir) => dir.isCordoned).map(({ path }) => path) ?? [];
  const warning =
    `The cordon replaces cordoned.log.dirs=${paths.join(",")} of broker ${id}. ` +
    "Set that again if you cancel the decommission";
  const isReplaced = paths.length > 0 && broker?.isCordoned === false;
  return { warnings: isReplaced ? [warning] : [], obstacles: [], risks: [] };
}

function checkVote(snapshot: ClusterSnapshot, id: number): Checks {
  const none = { warnings: [], obstacles: [], risks: [] };
  const { quorum } = snapshot;
  if (quorum === null || voterOf(snapshot, id) === undefined) return none;
  const others = quorum.voters.map((voter) => voter.id).filter((other) => other !== id);
  if (others.length === 0) {
    return { ...none, obstacles: [`Node ${id} is the only voter: add another controller first`] };
  }
  const healthy = healthyVoters(snapshot).filter((other) => other !== id);
  const obstacle = voterRemovalObstacle(quorum, id, healthy);
  if (obstacle !== undefined) return { ...none, obstacles: [obstacle] };
  const warnings =
    voterRemovalObstacle(quorum, id, healthy.slice(1)) !== undefined
      ? [`Afterwards the quorum needs all of ${nodeNames(healthy)}: it tolerates no failure`]
      : [];
  const risk =
    `Node ${id} stays a voter, since the quorum is static: it counts as a failed controller ` +
    "until controller.quorum.voters is changed on all nodes";
  return { ...none, warnings, risks: quorum.isDynamic ? [] : [risk] };
}
