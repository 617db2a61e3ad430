// Makes mirrored topics writable. A promotion proceeds only if nothing would be lost. A failover
// needs no source, and reports what may be missing.

import { idKeyOf, sleep } from "@odradek/base";
import { INHERITABLE_CONFIGS } from "@odradek/metadata/mirroring/inheritance";
import { topicFilter } from "@odradek/metadata/mirroring/selection";
import {
  FlushMirror,
  type LinkStatus,
  type MirrorPartitionStatus,
} from "@odradek/protocol/messages/odradek/mirrors";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import { judgeConsequences } from "../assessment/change.ts";
import { readTopicDefaults } from "../assessment/effective_configs.ts";
import {
  type OperationContext,
  OperationFailed,
  type OperationPlan,
  waitUntil,
} from "../operation.ts";
import { counted, durationText, placeName } from "../texts.ts";
import { assessBackfills } from "./backfills.ts";
import { forEachTopic } from "./each_topic.ts";
import { assessGroups, type GroupFinding, resetGroups } from "./groups.ts";
import { failoverRemedy, partitionProblems, resyncRemedy, topicSummaries } from "./health.ts";
import { topicsOf, waitForLeaders } from "./leader_wait.ts";
import { missingNewRecords, missingOldRecords } from "./missing_records.ts";
import { alterLink, describeLink, findingsOf, sendToAll } from "./requests.ts";

type Partitions = readonly MirrorPartitionStatus[];

export interface CutoverRequest {
  readonly link: string;
  /** Absent: all topics, after which the link copies no new ones. */
  readonly topics?: readonly string[] | undefined;
  readonly allowDataLoss?: boolean | undefined;
  /** Omits the obstacles that end once the source's producers are fenced. */
  readonly ignoresLag?: boolean | undefined;
  /** Whether the source becomes a mirror, and so keeps its records. */
  readonly isSwitch?: boolean | undefined;
}

export interface CutoverPlan extends OperationPlan, CutoverRequest {
  readonly partitions: Partitions;
  /** Only in the plan of a failover. */
  readonly groups?: readonly GroupFinding[];
}

/** The source's end offsets must not move for this long. */
const QUIET_MS = 5000;
const ACL_WARNING =
  "ACLs that already fence clients at the source were copied too. Prefixed, wildcard, group and " +
  "transactional id ACLs follow the source until the whole link is cut over";
const SCHEMA_WARNING =
  `The link has not copied ${SCHEMAS_TOPIC}. If records have schema ids, keep the source's ` +
  "registry, or import its schemas with their ids before clients register any here";
const PRODUCER_REMEDY =
  "Before a producer that used this cluster before the link writes there, " +
  "restart it, with a new transactional.id if it has one: its writes could fail or hang";
const CONFIRMATION_TIMEOUT_MS = 30_000;
/** Leaders check a new log start every 5 s. */
const VERDICT_TIMEOUT_MS = 15_000;

export async function planPromotion(
  context: OperationContext,
  request: CutoverRequest,
): Promise<CutoverPlan> {
  const status = await checkedStatus(context, request);
  const plan = await planCutover(context, status, request);
  if (plan.steps.length === 0) return plan;
  const obstacles = [...plan.obstacles, ...lossesOf(request, plan.partitions)];
  const found = obstacles.length > 0 ? { obstacles, warnings: [] } : await flush(context, request);
  const checks = [
    `Check that the source gets no record for ${durationText(QUIET_MS)}`,
    "Copy the group offsets once more",
  ];
  const warnings = [
    ...new Set([...plan.warnings, ...unselected(status, plan), ...found.warnings]),
  ].filter((one) => !found.obstacles.includes(one));
  return { ...plan, steps: [...checks, ...plan.steps], warnings, obstacles: found.obstacles };
}

/** `confirm` may reject the promotion, once the leader epochs in which it is valid are known. */
export async function promote(
  context: OperationContext,
  plan: CutoverPlan,
  confirm?: (partitions: Partitions) => Promise<void>,
): Promise<Partitions> {
  const { cluster, signal, report } = context;
  report({ type: "step", message: "Checking that the source is idle" });
  await sleep(cluster.clock, QUIET_MS, signal);
  const { obstacles } = await flush(context, plan, QUIET_MS);
  if (obstacles.length > 0) throw notPromoted(obstacles);
  const partitions = await confirmedPartitions(context, plan);
  await confirm?.(partitions);
  await detach(context, plan.link, { partitions, isFenced: true });
  const left = plan.topics === undefined ? (await close(context, plan.link)).partitions : [];
  // A switch must check its fences first, and waits at its end.
  if (!plan.isSwitch) await waitForLeaders(context, topicsOf(partitions));
  if (left.length === 0) return partitions;
  throw new OperationFailed(`The link has added ${named(left)} meanwhile: repeat the promotion`);
}

/** Gives the leaders time to find why a reachable source has older records. */
async function checkedStatus(
  context: OperationContext,
  request: CutoverRequest,
): Promise<LinkStatus> {
  const { clock } = context.cluster;
  const deadlineMs = clock.monotonic() + (request.allowDataLoss ? 0 : VERDICT_TIMEOUT_MS);
  for (; ; await sleep(clock, 500, context.signal)) {
    const status = await describeLink(context, request.link);
    const isPending = selected(status, request).some(
      ({ state, oldRecords }) => state === "mirroring" && oldRecords === "unchecked",
    );
    if (!isPending || clock.monotonic() >= deadlineMs) return status;
  }
}

/** Returns the state of the link once it can create no more mirrors. */
async function close(context: OperationContext, link: string): Promise<LinkStatus> {
  await alterLink(context, { link, action: "close" });
  return await waitUntil(context, async () => {
    const status = await describeLink(context, link);
    return status.isClosed ? status : undefined;
  });
}

/** Waits until the source has responded to a new fetch of every partition. */
function confirmedPartitions(context: OperationContext, plan: CutoverPlan): Promise<Partitions> {
  const { clock } = context.cluster;
  const startMs = clock.monotonic();
  const planned = new Map(plan.partitions.map((one) => [idKeyOf(one), one.sourceEndOffset]));
  let losses: string[] = [];
  const check = async (): Promise<Partitions | undefined> => {
    const elapsedMs = clock.monotonic() - startMs;
    const partitions = selected(await checkedStatus(context, plan), plan);
    const grown = partitions.filter(
      (one) => one.sourceEndOffset > (planned.get(idKeyOf(one)) ?? -1),
    );
    if (grown.length > 0) {
      throw notPromoted([`The source still writes to ${named(grown)}: stop its producers`]);
    }
    const { obstacles } = judgeConsequences(missingOldRecords(partitions, plan.isSwitch), plan);
    if (obstacles.length > 0) throw notPromoted(obstacles);
    losses = lossesOf({ link: plan.link }, partitions);
    const isFresh = partitions.every(({ lagMs }) => lagMs < elapsedMs);
    return losses.length === 0 && isFresh ? partitions : undefined;
  };
  const timeoutMessage = () =>
    notPromoted(["The source has not confirmed its end offsets", ...losses]).message;
  return waitUntil(context, check, { timeoutMs: CONFIRMATION_TIMEOUT_MS, timeoutMessage });
}

export async function planFailover(
  context: OperationContext,
  request: CutoverRequest,
): Promise<CutoverPlan> {
  const status = await checkedStatus(context, request);
  const plan = await planCutover(context, status, request);
  const { groups, consequences } = await assessGroups(context, status, plan.partitions);
  const losses = judgeConsequences(
    [...missingNewRecords(plan.partitions), ...consequences],
    request,
  );
  const open = plan.partitions.filter(({ openTransactions }) => openTransactions > 0);
  const aborts = `Open transactions in ${named(open)} are aborted, whatever their outcome`;
  const warnings = [...plan.warnings, ...partitionProblems(plan.partitions), ...losses.warnings];
  if (plan.partitions.some(({ state }) => state === "paused" || state === "mirroring")) {
    warnings.push("The source may be available: promote, on a running link, would lose nothing");
  }
  const halted = haltedTopics(plan.partitions);
  if (halted.length > 0) {
    const risk = "The source may be available, with records that a halted mirror lacks";
    warnings.push(`${risk}. ${resyncRemedy(plan.link, halted)}`);
  }
  const unreported = plan.partitions.filter(({ highWatermark }) => highWatermark < 0);
  if (unreported.length > 0) {
    warnings.push(
      `Cannot check ${named(unreported)} for open transactions or shared producer ids. ` +
        `Open transactions are aborted, whatever their outcome. ${PRODUCER_REMEDY}`,
    );
  }
  if (open.length > 0) warnings.push(aborts);
  return { ...plan, groups, warnings, obstacles: [...plan.obstacles, ...losses.obstacles] };
}

/** Returns the last known state of the partitions. */
export async function failOver(
  context: OperationContext,
  request: CutoverRequest,
): Promise<Partitions> {
  const { link, topics } = request;
  // The link is closed first, so that it creates no mirror that this failover would miss.
  const read = topics === undefined ? close : describeLink;
  const partitions = await resetGroups(context, link, async () =>
    selected(await read(context, link), request),
  );
  await detach(context, link, { partitions, isFenced: false });
  await waitForLeaders(context, topicsOf(partitions));
  return partitions;
}

async function planCutover(
  context: OperationContext,
  status: LinkStatus,
  { link, topics, allowDataLoss, isSwitch }: CutoverRequest,
): Promise<CutoverPlan> {
  const partitions = selected(status, { link, topics });
  const names = topicSummaries(partitions).map(({ topic }) => topic);
  const known = new Set([...names, ...status.promotedTopics]);
  const steps = names.length > 0 ? [`Make ${counted("topic", names)} writable, permanently`] : [];
  if (topics === undefined && !status.isClosed) steps.push("Stop copying new topics and ACLs");
  const obstacles = (topics ?? [])
    .filter((topic) => !known.has(topic))
    .map((topic) => `Link ${link} does not mirror topic ${topic}`);
  const problems = status.problems.filter(
    ({ topic }) => !topic || (topics?.includes(topic) ?? true),
  );
  const warnings = [...collisions(partitions), ...problems.map(({ message }) => message)];
  // As for deleted records, only a reachable source needs the flag.
  const running = partitions.flatMap(({ topic, state }) => (state === "mirroring" ? topic : []));
  const backfills = isSwitch
    ? []
    : await assessBackfills(context.cluster, status.settings, new Set(running));
  const losses = judgeConsequences([...missingOldRecords(partitions, isSwitch), ...backfills], {
    allowDataLoss,
  });
  warnings.push(...losses.warnings);
  obstacles.push(...losses.obstacles);
  if (status.settings.copiesAcls) warnings.push(ACL_WARNING);
  if (names.length > 0 && !hasSchemas(status)) warnings.push(SCHEMA_WARNING);
  const { clusterId } = context.cluster.view;
  return {
    link,
    topics,
    allowDataLoss,
    isSwitch,
    clusterId,
    partitions,
    steps,
    warnings,
    obstacles,
  };
}

function hasSchemas({ partitions, promotedTopics }: LinkStatus): boolean {
  return [...promotedTopics, ...partitions.map(({ topic }) => topic)].includes(SCHEMAS_TOPIC);
}

/** The source may never stop writing to such a topic, as to a vendor's metrics. */
function unselected({ name, settings }: LinkStatus, { partitions }: CutoverPlan): string[] {
  const isSelected = topicFilter(settings);
  const topics = [...new Set(partitions.map(({ topic }) => topic))].filter(
    (one) => !isSelected(one),
  );
  if (topics.length === 0) return [];
  const cause = `The link no longer selects ${counted("topic", topics)}, which must be idle too`;
  return [`${cause}. ${failoverRemedy(name, topics)}`];
}

function collisions(partitions: Partitions): string[] {
  const shared = partitions.filter(({ sharedProducerIds }) => sharedProducerIds.length > 0);
  if (shared.length === 0) return [];
  const ids = [...new Set(shared.flatMap(({ sharedProducerIds }) => sharedProducerIds))];
  return [
    `This cluster may also have issued ${counted("producer id", ids.map(String))} of ` +
      `${named(shared)}. ${PRODUCER_REMEDY}`,
  ];
}

function haltedTopics(partitions: Partitions): string[] {
  return partitions.filter(({ state }) => state === "halted").map(({ topic }) => topic);
}

function lossesOf({ link, ignoresLag }: CutoverRequest, partitions: Partitions): string[] {
  if (partitions.some(({ state }) => state === "paused")) return ["The link is paused: resume it"];
  const running = partitions.filter(({ state }) => state === "mirroring" && !ignoresLag);
  const halted = haltedTopics(partitions);
  const choices = [resyncRemedy(link, halted), failoverRemedy(link, halted)];
  const behind = running.filter((one) => one.highWatermark !== one.sourceEndOffset);
  const open = running.filter(({ openTransactions }) => openTransactions > 0);
  return [
    ...partitionProblems(partitions).map((problem) => `The link does not copy ${problem}`),
    ...(halted.length > 0 ? [`A halted mirror cannot be promoted. ${choices.join(". ")}`] : []),
    ...(behind.length > 0 ? [`The mirror lags in ${named(behind)}: stop the producers`] : []),
    ...(open.length > 0 ? [`Transactions are open in ${named(open)}: wait until they end`] : []),
  ];
}

async function flush(context: OperationContext, { link, topics }: CutoverRequest, quietMs = 0) {
  const problems = (await sendToAll(context, FlushMirror, { link, quietMs })).flatMap(
    (one) => one.problems,
  );
  return findingsOf(
    problems.filter(({ topic }) => topic === "" || (topics?.includes(topic) ?? true)),
  );
}

/** `isFenced`: whether the controller must reject a topic whose leaders have changed. */
async function detach(
  context: OperationContext,
  link: string,
  { partitions, isFenced }: { readonly partitions: Partitions; readonly isFenced: boolean },
): Promise<void> {
  let done = 0;
  const byTopic = Map.groupBy(partitions, (one) => one.topicId);
  const { cluster } = context;
  const agreed = await cluster.persist(() => readTopicDefaults(cluster, INHERITABLE_CONFIGS));
  const defaults = Array.from(agreed, ([name, value]) => ({ name, value }));
  await forEachTopic(byTopic, async ([topicId, own]) => {
    const ends = own.map(({ highWatermark }) => highWatermark);
    const endOffsetSum = ends.includes(-1) ? -1 : ends.reduce((sum, end) => sum + end, 0);
    const leaderEpochs = isFenced ? own.map(({ leaderEpoch }) => leaderEpoch) : [];
    const topic = { topicId, leaderEpochs, endOffsetSum, defaults };
    await alterLink(context, { link, action: "detach", ...topic });
    context.report({ type: "step", message: `Topic ${own[0]?.topic} is writable` });
    done += own.length;
    context.report({ type: "progress", unit: "partitions", done, total: partitions.length });
  });
}

function selected({ partitions }: LinkStatus, { topics }: CutoverRequest): Partitions {
  const names = topics && new Set(topics);
  return partitions.filter(({ topic }) => names?.has(topic) ?? true);
}

function named(partitions: Partitions): string {
  return counted("partition", partitions.map(placeName));
}

function notPromoted(causes: readonly string[]): OperationFailed {
  return new OperationFailed(`Nothing was promoted. ${causes.join(". ")}`);
}
