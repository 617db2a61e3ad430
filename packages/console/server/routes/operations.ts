// Plans balancing, maintenance and decommissioning with the code of the commands, and runs the
// previewed plans of all routes as tasks.

import {
  executeCancel,
  executeRebalance,
  readBalanceAssumptions,
  readCancelPlan,
  readRebalancePlan,
  recheckRebalance,
} from "@odradek/operations/balance/rebalance";
import * as recommission from "@odradek/operations/decommission/cancel";
import { executeDecommission } from "@odradek/operations/decommission/execute";
import { checkedDecommissionPlan } from "@odradek/operations/decommission/plan";
import { intentName, type RecordedIntent, readIntents } from "@odradek/operations/intent";
import {
  executeMaintenance,
  readMaintenancePlan,
} from "@odradek/operations/maintenance/maintenance";
import type { OperationContext, OperationPlan } from "@odradek/operations/operation";
import { readSnapshot } from "@odradek/operations/snapshot/read";
import { partitionName } from "@odradek/operations/snapshot/snapshot";
import { flag, int32, integer, name, object, optional, text } from "../input.ts";
import type { PreparedTask } from "../plans.ts";
import { commandLine, INSPECT_CLUSTER, type RouteContext, route } from "../route.ts";

export interface PlanPreview extends OperationPlan {
  readonly command: string;
  /** The input of `tasks.start`; null if there is nothing to do or an obstacle. */
  readonly planId: string | null;
}

export function previewOf(
  { steps, warnings, obstacles, assumptions = {} }: OperationPlan,
  task: PreparedTask,
  { session }: RouteContext,
): PlanPreview {
  const canRun = steps.length > 0 && obstacles.length === 0;
  const planId = canRun ? session.plans.add(task, { assumptions, warnings, obstacles }) : null;
  return { steps, warnings, obstacles, command: task.command, planId };
}

/** A plan is checked again after its request has ended, so this signal never aborts. */
function planning({ cluster }: RouteContext): OperationContext {
  const { signal } = new AbortController();
  return { cluster, signal, report: () => undefined };
}

/** MiB per second and broker; 0 means no limit. */
const THROTTLE = optional(integer(0, 1 << 20));

function throttleOf(mebibytes: number | undefined) {
  return {
    words: mebibytes === undefined ? [] : ["--throttle", `${mebibytes}MB`],
    options: { throttleBytesPerSecond: mebibytes === undefined ? undefined : mebibytes * 2 ** 20 },
  };
}

function unknownFlag(allowUnknown: boolean | undefined): string[] {
  return allowUnknown ? ["--allow-unknown"] : [];
}

const planBalance = route({
  input: object({
    throttle: THROTTLE,
    allowUnknown: optional(flag),
    resize: optional(object({ topic: name, replicationFactor: integer(1, 2 ** 15 - 1) })),
  }),
  needs: () => INSPECT_CLUSTER,
  async run({ throttle, resize, allowUnknown }, context) {
    const scope = {
      allowUnknown,
      topics: resize && [resize.topic],
      replicationFactor: resize?.replicationFactor,
    };
    const plan = await readRebalancePlan(planning(context), scope);
    const { words, options } = throttleOf(throttle);
    // The command takes a regular expression.
    const topic = resize?.topic.replaceAll(".", "\\.") ?? "";
    const factor = resize
      ? ["--topic", topic, "--replication-factor", resize.replicationFactor]
      : [];
    const task: PreparedTask = {
      title: resize ? `Change the replication factor of ${resize.topic}` : "Balance the cluster",
      command: commandLine(context.options, [
        "balance",
        ...factor,
        ...words,
        ...unknownFlag(allowUnknown),
        "--execute",
      ]),
      replan: () => recheckRebalance(context.cluster, plan, scope),
      run: (running) => executeRebalance(running, plan, options),
    };
    const assumptions = await readBalanceAssumptions(context.cluster, plan);
    return { ...previewOf({ ...plan, assumptions }, task, context), brokers: plan.brokers };
  },
});

const planCancelMoves = route({
  input: object({}),
  needs: () => INSPECT_CLUSTER,
  async run(_, context) {
    const moving = async () =>
      (await context.cluster.admin.listReassignments("all")).map(partitionName);
    const previewed = new Set(await moving());
    const plan = await readCancelPlan(planning(context));
    const task: PreparedTask = {
      title: "Cancel moves",
      command: commandLine(context.options, ["balance", "--cancel", "--execute"]),
      async replan() {
        const current = await readCancelPlan(planning(context));
        // The runs that the plan ends keep starting moves.
        const started = plan.intents.length > 0 ? [] : await moving();
        const others = started.filter((one) => !previewed.has(one));
        const obstacles = others.map((one) => `${one} has begun to move`);
        return { ...current, obstacles: [...current.obstacles, ...obstacles] };
      },
      run: (running) => executeCancel(running, plan),
    };
    return previewOf(plan, task, context);
  },
});

const planMaintenanceMode = route({
  input: object({ id: int32, isOn: flag, force: optional(flag), allowUnknown: optional(flag) }),
  needs: () => INSPECT_CLUSTER,
  async run(request, context) {
    const { id, isOn, force, allowUnknown } = request;
    const replan = () => readMaintenancePlan(planning(context), request);
    const plan = await replan();
    const words = ["maintenance", isOn ? "on" : "off", id, ...(isOn && force ? ["--force"] : [])];
    const task: PreparedTask = {
      title: `${isOn ? "Start" : "End"} maintenance of broker ${id}`,
      command: commandLine(context.options, [
        ...words,
        ...unknownFlag(isOn && allowUnknown),
        "--execute",
      ]),
      replan,
      run: (running) => executeMaintenance(running, plan),
    };
    return previewOf(plan, task, context);
  },
});

const planRemoval = route({
  input: object({
    id: int32,
    throttle: THROTTLE,
    force: optional(flag),
    allowUnknown: optional(flag),
  }),
  needs: () => INSPECT_CLUSTER,
  async run({ throttle, ...request }, context) {
    const { id, force, allowUnknown } = request;
    const { cluster } = context;
    const replan = async () =>
      checkedDecommissionPlan(cluster, await readSnapshot(cluster), request);
    const plan = await replan();
    // The task would end when the node stops, before it could unregister it.
    const own = `Node ${id} serves this console: use another node's console, or the command`;
    const obstacles = id === context.nodeId ? [own, ...plan.obstacles] : plan.obstacles;
    const { words, options } = throttleOf(throttle);
    const flags = [
      ...words,
      ...(force ? ["--force"] : []),
      ...unknownFlag(allowUnknown),
      "--execute",
    ];
    const task: PreparedTask = {
      title: `Decommission node ${id}`,
      command: commandLine(context.options, ["decommission", id, ...flags]),
      replan,
      run: (running) => executeDecommission(running, { ...request, ...options }),
    };
    return previewOf({ ...plan, obstacles }, task, context);
  },
});

const planCancelRemoval = route({
  input: object({ id: int32 }),
  needs: () => INSPECT_CLUSTER,
  async run({ id }, context) {
    const replan = () => recommission.readCancelPlan(planning(context), id);
    const plan = await replan();
    const task: PreparedTask = {
      title: `Cancel the decommissioning of node ${id}`,
      command: commandLine(context.options, ["decommission", id, "--cancel", "--execute"]),
      replan,
      run: (running) => recommission.executeCancel(running, plan),
    };
    return previewOf(plan, task, context);
  },
});

/** Whether the run is known to have lost its process. That of a command cannot be observed. */
function isInterrupted(
  { runId, consoleNode }: RecordedIntent,
  { nodeId, tasks }: RouteContext,
  liveNodes: readonly number[],
): boolean {
  if (consoleNode === undefined) return false;
  return consoleNode === nodeId ? !tasks.isRunning(runId) : !liveNodes.includes(consoleNode);
}

const listOperations = route({
  input: object({}),
  needs: () => INSPECT_CLUSTER,
  async run(_, context) {
    const intents = await readIntents(context.cluster);
    const nodes = intents.length === 0 ? [] : (await context.cluster.admin.describeCluster()).nodes;
    const live = nodes.map(({ id }) => id);
    const operations = intents.map((one) => {
      return { ...one, name: intentName(one), isInterrupted: isInterrupted(one, context, live) };
    });
    return { operations };
  },
});

const TASK = object({ id: text(100) });

export const OPERATION_ROUTES = {
  "brokers.operations": listOperations,
  "brokers.planBalance": planBalance,
  "brokers.planCancelMoves": planCancelMoves,
  "brokers.planMaintenance": planMaintenanceMode,
  "brokers.planDecommission": planRemoval,
  "brokers.planCancelDecommission": planCancelRemoval,
  "tasks.list": route({
    input: object({}),
    async run(_, { session, tasks, cluster: { clock } }) {
      const all = tasks.of(session.user);
      return { tasks: all.filter(({ hiddenAtMs = Infinity }) => clock.now() < hiddenAtMs) };
    },
  }),
  "tasks.start": route({
    input: TASK,
    idempotencyKey: ({ id }) => id,
    change: ({ id }, { session, tasks }) =>
      tasks.of(session.user).find((one) => one.id === id)?.command ?? "start a plan",
    changed: ({ id }, { session, tasks }) =>
      tasks.of(session.user).find((one) => one.id === id)?.resources,
    run: async ({ id }, { session, tasks }) =>
      tasks.start(id, await session.plans.take(id), session),
  }),
  "tasks.dismiss": route({
    input: TASK,
    change: ({ id }) => `stop or dismiss task ${id}`,
    run: async ({ id }, { session, tasks }) => tasks.dismiss(id, session.user),
  }),
};
