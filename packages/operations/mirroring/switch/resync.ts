// Replaces a local topic with a new mirror. Unless the operator discards them, it first proves that
// the source has all local records, and does so again while producers are fenced.
//
// A resync and a switch both fence their own topic before they check the other cluster's fence. Of
// two commands that would each delete one copy, at least one therefore stops.

import { unlessAborted, type Uuid, ZERO_UUID } from "@odradek/base";
import { shellName } from "@odradek/base/texts/shell_word";
import { OFFSET_TIMES, unwrap } from "@odradek/client";
import { isCopiedEpoch } from "@odradek/metadata/copies";
import { isLostLink, lostLinkMessage } from "@odradek/metadata/mirroring/state";
import { ReviewMirrorGroups } from "@odradek/protocol/messages/odradek/mirror_sync";
import {
  CheckMirror,
  FORCED_RESYNC,
  type SourceTopic,
} from "@odradek/protocol/messages/odradek/mirrors";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import type { SwitchTopic } from "@odradek/protocol/messages/odradek/switches";
import { previewChange } from "../../assessment/assess.ts";
import { recordsText } from "../../assessment/expiry.ts";
import { ifAvailable } from "../../assessment/reads.ts";
import { type OperationContext, OperationFailed, type OperationPlan } from "../../operation.ts";
import { ifResponding } from "../../snapshot/responding.ts";
import { counted } from "../../texts.ts";
import { failoverRemedy } from "../health.ts";
import { waitForLeaders } from "../leader_wait.ts";
import { alterLink, describeLink, findingsOf, send } from "../requests.ts";
import { lostOffsetsText } from "./deleted_offsets.ts";
import { offsetCount, unsharedRanges } from "./difference.ts";
import { fenceTopics, readFencedNames, unfenceTopics } from "./fences.ts";
import { compareTopic, failureOf, type LinkSource, readSwitchTopics } from "./requests.ts";

export interface ResyncRequest {
  readonly topic: string;
  readonly discardWrites?: boolean;
}

interface Resync extends LinkSource, Required<ResyncRequest> {
  /** The local topic to delete; zero if there is none. */
  readonly topicId: Uuid;
  readonly source: SourceTopic | null;
}

export interface ResyncPlan extends OperationPlan, Resync {
  /** Whether the logs could not be compared. */
  readonly isUnchecked?: boolean;
}

type Findings = Record<"warnings" | "obstacles", string[]> & Pick<ResyncPlan, "isUnchecked">;

/** Nothing is deleted unless the source has the topic, and the link may read it. */
export async function planResync(
  context: OperationContext,
  link: string,
  { topic, discardWrites = false }: ResyncRequest,
): Promise<ResyncPlan> {
  const { cluster, signal } = context;
  const { settings, isPaused, partitions } = await describeLink(context, link);
  const check = await send(context, CheckMirror, {
    link,
    settings: { ...settings, groupPattern: "" },
  });
  const source = check.topics.find(({ name }) => name === topic) ?? null;
  const own = check.problems.filter((one) => one.topic === topic || one.topic === "");
  const obstacles = [...findingsOf(own).obstacles];
  if (isLostLink({ settings })) obstacles.push(lostLinkMessage(link));
  if (isPaused) obstacles.push(`Link ${link} is paused: resume it first`);
  const isMirrored = partitions.some((one) => one.topic === topic);
  if (source === null && obstacles.length === 0) {
    const remedy = isMirrored
      ? "If the source has it, correct the link's --topics and --exclude-topics, and repeat " +
        `the resync, which loses what only this cluster has. ${failoverRemedy(link, [topic])}`
      : "Check the name, and the link's --topics and --exclude-topics";
    obstacles.push(`The source has no topic ${topic} that link ${link} selects. ${remedy}`);
  }
  const topics = await unlessAborted(cluster.admin.listTopics(), signal);
  const local = topics.find(({ name }) => name === topic);
  const isCopy = local?.topicId === source?.topicId || isMirrored;
  if (topic === SCHEMAS_TOPIC && local !== undefined && !isCopy && (await hasSchemas(context))) {
    const risk = "This cluster has its own schemas, whose ids would then mean the source's";
    obstacles.push(`${risk}: exclude ${topic}, or first delete it with odradek topics`);
  }
  const { sourceClusterId } = settings;
  const resync = {
    link,
    sourceClusterId,
    topic,
    discardWrites,
    topicId: local?.topicId ?? ZERO_UUID,
    source,
  };
  const deletion = `Delete topic ${topic} in this cluster, with its records and group offsets`;
  const findings: Findings =
    local && obstacles.length === 0 ? await assess(context, resync) : { warnings: [], obstacles };
  if (local) findings.warnings.push(...(await fenceWarnings(context, topic)));
  return {
    ...resync,
    clusterId: cluster.view.clusterId,
    steps: [...(local ? [deletion] : []), `Mirror ${topic} from the start of the source's log`],
    ...findings,
  };
}

export async function resync(context: OperationContext, plan: ResyncPlan): Promise<void> {
  const { link, topicId, source } = plan;
  const request = { link, action: "resync", topicId, source } as const;
  const isForced = plan.discardWrites && plan.isUnchecked === true;
  if (isForced) return await alterLink(context, { ...request, endOffsetSum: FORCED_RESYNC });
  if (topicId === ZERO_UUID) return await alterLink(context, request);
  const before = await readTopic(context, plan);
  try {
    await fenceTopics(context, [before].filter(isWritable));
    const local = await readTopic(context, plan);
    const { obstacles } = await compare(context, plan, local);
    if (!plan.discardWrites) obstacles.push(...(await compareOffsets(context, plan)).obstacles);
    if (isWritable(local))
      obstacles.push(`Topic ${local.name} has become writable: repeat the resync`);
    if (obstacles.length > 0)
      throw new OperationFailed(`Nothing was deleted. ${obstacles.join(". ")}`);
    await alterLink(context, { ...request, leaderEpochs: local.leaderEpochs });
  } catch (error) {
    if (before.mirrorLink === null) await cleanUp(context, before);
    throw error;
  }
}

/** Never rejects, so that the caller reports the failure of the resync. */
async function cleanUp(context: OperationContext, before: SwitchTopic): Promise<void> {
  const { name } = before;
  // An interruption must not leave the producers fenced either.
  const uninterrupted = { ...context, signal: new AbortController().signal };
  // An earlier fence stays, because it may belong to a switch.
  if (before.fenceId === null) {
    const isLifted = await unfenceTopics(uninterrupted, [before]).then(
      () => true,
      () => false,
    );
    // The wait rejects only if it is interrupted, and has then reported a warning.
    if (isLifted) return await waitForLeaders(context, [name]).catch(() => undefined);
  }
  const isFenced = await readIsFenced(context, name);
  if (isFenced === false) return;
  const message = `Topic ${name} ${isFenced ? "is still" : "may still be"} fenced`;
  context.report({ type: "warning", message: `${message}: ${fenceRemedy(name)}` });
}

/** Undefined if unknown. It has a short timeout, because an interruption does not end it. */
async function readIsFenced(context: OperationContext, name: string): Promise<boolean | undefined> {
  const ended = new AbortController();
  const read = readSwitchTopics({ ...context, signal: ended.signal }, "");
  const topics = await ifResponding(context.cluster, read).catch(() => undefined);
  ended.abort();
  return topics && typeof topics.get(name)?.fenceId === "string";
}

function fenceRemedy(topic: string): string {
  const name = shellName("--topic", topic);
  return `complete the resync or switch, or run odradek mirror unfence ${name}`;
}

/** A plan that has obstacles is never executed, so it must name the fence itself. */
async function fenceWarnings(
  { cluster, signal }: OperationContext,
  topic: string,
): Promise<string[]> {
  const fenced = await unlessAborted(ifAvailable(cluster, readFencedNames(cluster)), signal);
  if (!fenced?.includes(topic)) return [];
  return [`Topic ${topic} is still fenced by an earlier command: ${fenceRemedy(topic)}`];
}

async function assess(context: OperationContext, resync: Resync): Promise<Findings> {
  const { topic } = resync;
  // The controller exempts the registry's topic from the guards that this would report.
  const deletion = await previewChange(context.cluster, {
    deleteTopic: topic === SCHEMAS_TOPIC ? [] : [topic],
  });
  const found = await readTopic(context, resync)
    .then((local) => compare(context, resync, local))
    .catch((error: unknown): Findings => {
      const loss = `Cannot tell which records of ${topic} only this cluster has`;
      return { ...judgeLoss(resync, `${loss}: ${failureOf(context, error)}`), isUnchecked: true };
    });
  const offsets = await compareOffsets(context, resync);
  return {
    ...found,
    warnings: [...deletion.warnings, ...found.warnings, ...offsets.warnings],
    obstacles: [...deletion.obstacles, ...found.obstacles, ...offsets.obstacles],
  };
}

async function compareOffsets(context: OperationContext, resync: Resync): Promise<Findings> {
  const { cluster } = context;
  const request = { link: resync.link, ends: [], resyncedTopic: resync.topic };
  const ending = new AbortController();
  const signal = AbortSignal.any([context.signal, ending.signal]);
  const reads = (await cluster.persist(() => cluster.nodes())).map(({ id: node }) =>
    ifAvailable(
      cluster,
      send({ ...context, signal, target: { node } }, ReviewMirrorGroups, request),
    ),
  );
  const reviews = await Promise.all(reads).finally(() => ending.abort());
  const rows = reviews.flatMap((one) => one?.groups ?? []);
  const lost = rows.filter(({ state }) => state !== "hidden").map(({ groupId }) => groupId);
  const losses = lost.length > 0 ? [lostOffsetsText(lost)] : [];
  if (reviews.includes(undefined) || lost.length < rows.length) {
    losses.push("Cannot compare all group offsets: a coordinator is unavailable or outdated");
  }
  if (losses.length === 0) return { warnings: [], obstacles: [] };
  return judgeLoss(resync, losses.join(". "));
}

async function compare(
  context: OperationContext,
  resync: Resync,
  local: SwitchTopic,
): Promise<Findings> {
  const { topic, source } = resync;
  const logs = await compareTopic(context, local, resync);
  // Only epochs show a longer cycle: a mirror's are far above its source's.
  const isCycle = logs.some(
    (log) =>
      log.upstreamClusterId === context.cluster.view.clusterId ||
      (log.isSourceMirror &&
        isCopiedEpoch(log.leaderEpoch, log.sourceEpoch) &&
        (log.isProven || source?.topicId === local.topicId)),
  );
  if (isCycle) {
    const cause =
      `The source's topic ${topic} is a mirror of this one, ` + "so no cluster would accept writes";
    return {
      warnings: [],
      obstacles: [`${cause}: exclude it, or run odradek mirror reverse there`],
    };
  }
  if (local.mirrorLink === null && logs.some(({ isSourceFenced }) => isSourceFenced)) {
    const cause = `The source's topic ${topic} is fenced, so a resync or a switch may delete it`;
    const remedy = "complete that command, or run odradek mirror unfence there";
    return { warnings: [], obstacles: [`${cause}: ${remedy}`] };
  }
  const ranges = logs.flatMap(unsharedRanges);
  if (ranges.length === 0) return { warnings: [], obstacles: [] };
  const offsets = ranges.map(
    ({ partition, from, to }) => `${topic}-${partition} offsets ${from} to ${to - 1}`,
  );
  return judgeLoss(
    resync,
    `Only this cluster has up to ${recordsText(offsetCount(ranges))}, ` +
      `in ${counted("range", offsets)}`,
  );
}

function judgeLoss({ discardWrites }: Resync, loss: string): Findings {
  if (discardWrites) return { warnings: [`${loss}. They are lost`], obstacles: [] };
  return { warnings: [], obstacles: [`${loss}. To lose them, add --discard-writes`] };
}

async function readTopic(
  context: OperationContext,
  { link, topic, topicId }: Resync,
): Promise<SwitchTopic> {
  const local = (await readSwitchTopics(context, link)).get(topic);
  if (local?.topicId === topicId) return local;
  throw new OperationFailed(`Topic ${topic} was replaced meanwhile: repeat the resync`);
}

function isWritable({ mirrorLink, fenceId }: SwitchTopic): boolean {
  return mirrorLink === null && fenceId === null;
}

async function hasSchemas({ cluster }: OperationContext): Promise<boolean> {
  const query = { topic: SCHEMAS_TOPIC, partition: 0, timestamp: OFFSET_TIMES.latest };
  const ends = await cluster.admin.listOffsets([query]);
  return [...ends.values()].some((end) => unwrap(end).offset > 0);
}
