// Records each balance and decommission in a cluster-wide config. A run continues only while its
// entry is there, so any client can list it, cancel it, or take it over after its process has died.
// Kafka has no such config: there a run notices only that its moves or its cordon are gone.

import { randomUuid } from "@odradek/base";
import { BrokerRefused, type Cluster, unwrap } from "@odradek/client";
import { throwIfRefused } from "@odradek/client/refused";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { CONFIG_RESOURCE } from "@odradek/metadata/image";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { COMMANDS, quoted } from "./commands.ts";
import { missingPermissions } from "./assessment/permissions.ts";
import type { Assumptions } from "./assumptions.ts";
import { type OperationContext, OperationFailed, waitUntil } from "./operation.ts";
import { ifResponding } from "./snapshot/responding.ts";

export interface IntentSubject {
  readonly kind: "balance" | "decommission";
  /** The node id, or the selected topics; empty for a balance of the whole cluster. */
  readonly target: string;
}

export interface Intent extends IntentSubject {
  readonly throttleBytesPerSecond?: number | undefined;
  readonly replicationFactor?: number | undefined;
}

export interface RecordedIntent extends Intent {
  /** The element of the config's list. */
  readonly entry: string;
  readonly runId: string;
  /** The node whose console has started it; undefined for a command. */
  readonly consoleNode: number | undefined;
}

/** A run has stopped because another client has cancelled it, or has taken it over. */
export class OperationCancelled extends OperationFailed {
  /** The other run continues with the moves and throttles of this one. */
  readonly isTakenOver: boolean;

  constructor(subject: IntentSubject, isTakenOver = false) {
    super(
      `The ${intentName(subject)} was ${isTakenOver ? "taken over by another run" : "cancelled"}`,
    );
    this.isTakenOver = isTakenOver;
  }
}

const KEY = EXTENSION_STATE.operations.key;
const PROPAGATION_MS = 30_000;

export function intentName({ kind, target }: IntentSubject): string {
  if (kind === "decommission") return `decommission of node ${target}`;
  return target === "" ? "balance of the cluster" : `reassignment of ${target}`;
}

export function hasSubject({ kind, target }: IntentSubject): (other: IntentSubject) => boolean {
  return (other) => other.kind === kind && other.target === target;
}

export function intentAssumptions(intents: readonly RecordedIntent[]): Assumptions {
  return Object.fromEntries(intents.map((one) => [`the ${intentName(one)}`, `run ${one.runId}`]));
}

/** Needs DescribeConfigs on the cluster. */
export async function readIntents(cluster: Cluster): Promise<RecordedIntent[]> {
  return (await cluster.persist(() => readAt(cluster, "any"))) ?? [];
}

/** Undefined if the broker does not know the config, and therefore hides its value. */
async function readAt(
  cluster: Cluster,
  node: number | "any",
): Promise<RecordedIntent[] | undefined> {
  const resources = [
    { resourceType: CONFIG_RESOURCE.broker, resourceName: "", configurationKeys: [KEY] },
  ];
  const target = node === "any" ? node : { node };
  const [result] = (await cluster.ask(target, DescribeConfigs, { resources })).results;
  throwIfRefused(unwrap(result).errorCode, result?.errorMessage);
  const config = result?.configs.find(({ name }) => name === KEY);
  return config?.isSensitive ? undefined : (config?.value ?? "").split(",").flatMap(parseEntry);
}

/** Skips the kinds of a later release. */
function parseEntry(entry: string): RecordedIntent[] {
  const fields = new URLSearchParams(entry);
  const kind = fields.get("kind");
  if (kind !== "balance" && kind !== "decommission") return [];
  const number = (name: string) =>
    /^\d+$/.test(fields.get(name) ?? "") ? Number(fields.get(name)) : undefined;
  const run = { entry, runId: fields.get("run") ?? "", consoleNode: number("console") };
  const options = {
    throttleBytesPerSecond: number("throttle"),
    replicationFactor: number("replicas"),
  };
  return [{ kind, target: fields.get("target") ?? "", ...run, ...options }];
}

function entryOf(intent: Intent, { cluster, task }: OperationContext): string {
  const { kind, target, throttleBytesPerSecond: throttle, replicationFactor: replicas } = intent;
  const run = task?.id ?? randomUuid(cluster.random);
  const fields = Object.entries({ kind, target, run, console: task?.nodeId, throttle, replicas });
  const given = fields.flatMap(([name, value]) =>
    value === undefined ? [] : [[name, `${value}`]],
  );
  return new URLSearchParams(given).toString();
}

async function edit({ admin }: Cluster, verb: "append" | "subtract", entries: readonly string[]) {
  const change = { type: "broker", name: "", [verb]: { [KEY]: entries.join(",") } } as const;
  return (await admin.alterConfigs([change])).get(change);
}

/** A later request may go to any broker, so all that respond must have the change. */
async function waitForBrokers(
  context: OperationContext,
  isCurrent: (entries: readonly string[]) => boolean,
): Promise<void> {
  const { cluster } = context;
  const check = async (): Promise<true | undefined> => {
    const nodes = await cluster.nodes();
    const lists = await Promise.all(
      nodes.map(({ id }) => ifResponding(cluster, readAt(cluster, id))),
    );
    return lists.every((list) => !list || isCurrent(list.map(({ entry }) => entry))) || undefined;
  };
  const timeoutMessage = `A broker has an old value of ${KEY}: see ${quoted(COMMANDS.health())}`;
  await waitUntil(context, check, { timeoutMs: PROPAGATION_MS, everyMs: 50, timeoutMessage });
}

/** Afterwards each of these runs sends at most the requests that it has already decided on. */
export async function endIntents(
  context: OperationContext,
  intents: readonly Pick<RecordedIntent, "entry">[],
): Promise<void> {
  if (intents.length === 0) return;
  const ended = intents.map(({ entry }) => entry);
  const subtract = async () => unwrap(await edit(context.cluster, "subtract", ended));
  const timeoutMessage = `Cannot remove the operation from ${KEY}`;
  await waitUntil(context, subtract, { timeoutMs: PROPAGATION_MS, timeoutMessage });
  await waitForBrokers(context, (entries) => !ended.some((one) => entries.includes(one)));
}

/** Replaces the earlier runs with the same subject. Undefined: it cannot be recorded. */
async function record(context: OperationContext, intent: Intent): Promise<string | undefined> {
  const { cluster, report } = context;
  if ((await missingPermissions(cluster, [{ operation: "AlterConfigs" }])).length > 0) {
    const message =
      "Without AlterConfigs on the cluster, other clients cannot list or cancel this run";
    report({ type: "warning", message });
    return undefined;
  }
  const earlier = (await readIntents(cluster)).filter(hasSubject(intent));
  const entry = entryOf(intent, context);
  const outcome = await edit(cluster, "append", [entry]);
  if (outcome instanceof BrokerRefused && outcome.error.startsWith("INVALID_")) return undefined;
  unwrap(outcome);
  await waitForBrokers(context, (entries) => entries.includes(entry));
  await endIntents(context, earlier);
  return entry;
}

/**
 * Runs `work`, whose polls throw OperationCancelled once the intent is withdrawn. After an
 * interruption or a failure the intent stays, until a later run completes or cancels it.
 */
export async function withIntent<Result>(
  context: OperationContext,
  intent: Intent,
  work: (context: OperationContext) => Promise<Result>,
): Promise<Result> {
  const entry = await record(context, intent);
  if (entry === undefined) return await work(context);
  const checkIntent = async (): Promise<void> => {
    const intents = await context.cluster.persist(() => readAt(context.cluster, "any"));
    if (intents === undefined || intents.some((one) => one.entry === entry)) return;
    throw new OperationCancelled(intent, intents.some(hasSubject(intent)));
  };
  const result = await work({ ...context, checkIntent }).catch(async (error: unknown) => {
    if (error instanceof OperationCancelled) await endIntents(context, [{ entry }]);
    throw error;
  });
  await endIntents(context, [{ entry }]);
  return result;
}

/** Calls `undo` after a cancellation, for the requests of `work` that may have crossed it. */
export async function undoIfCancelled<Result>(
  work: Promise<Result>,
  undo: () => Promise<unknown>,
): Promise<Result> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof OperationCancelled && !error.isTakenOver) await undo();
    throw error;
  }
}
