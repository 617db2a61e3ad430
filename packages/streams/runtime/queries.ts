// Finds the tasks that serve a query or scan.

import { Fault } from "@odradek/client";
import { LoopPacer } from "@odradek/client/internal";
import type { ScanEntry, KeyScanOptions, StateQuery } from "../engine/query.ts";
import type { InstanceAssignment } from "../group/task_protocol.ts";
import type { TaskSpec } from "../group/topics.ts";
import { type Binary, toBytes } from "../storage/row.ts";
import type { AssignedTasks } from "./assigned_tasks.ts";
import type { InstanceContext } from "./options.ts";
import type { QueryResult } from "./status.ts";

export interface QueryContext extends InstanceContext {
  readonly tasks: AssignedTasks;
  /** Undefined while the instance is not in its group. */
  readonly assignment: InstanceAssignment | undefined;
}

export async function queryKey<K, T>(
  { layout, tasks, assignment }: QueryContext,
  query: StateQuery<K, T>,
  key: Binary,
): Promise<QueryResult<T>> {
  const { subtopology, operator } = query;
  const specs = layout.tasks.filter(({ definition }) => definition === subtopology);
  const expected = specs[subtopology.partitioner(toBytes(key), specs.length)] as TaskSpec;
  const local = tasks.active.filter(({ spec }) => spec.definition === subtopology);
  const home = tasks.find(expected);
  for (const { stores } of home ? new Set([home, ...local]) : local) {
    const rows = query.rowsOf(stores, key);
    if (rows.length > 0) return { status: "local", value: await query.resultOf(rows) };
  }
  const ownerOf = ({ id }: TaskSpec) => assignment?.others.find((one) => one.tasks.includes(id));
  if (home === undefined) {
    const owner = ownerOf(expected);
    return owner ? { status: "remote", endpoint: owner.endpoint } : { status: "unavailable" };
  }
  if (local.length === specs.length || !tasks.keys.isForeign(subtopology)) {
    return { status: "local", value: await query.resultOf([]) };
  }
  if (!specs.some(ownerOf)) return { status: "unavailable" };
  const what = `Cannot find the instance that has a key of "${operator.name}"`;
  const remedy = "Declare it in the option partitioners of topology(), or use a repartition()";
  throw new Fault("configuration", `${what}: its input has another partitioner. ${remedy}`);
}

/** Throws Fault "network" instead of omitting the keys of a task. */
export async function* scanTasks<K, T>(
  context: QueryContext | undefined,
  query: StateQuery<K, T>,
  options: KeyScanOptions,
): AsyncGenerator<ScanEntry<K, T>> {
  const unavailable = (why: string): Fault =>
    new Fault("network", `Cannot scan "${query.operator.name}": ${why}. Retry later`);
  if (context?.assignment === undefined) throw unavailable("the instance is not in its group");
  const { cluster, layout, tasks, assignment } = context;
  const pacer = new LoopPacer(cluster.clock);
  for (const spec of layout.tasks.filter(({ definition }) => definition === query.subtopology)) {
    if (assignment.others.some((other) => other.tasks.includes(spec.id))) continue;
    const task = tasks.find(spec);
    const check = (): void => {
      if (task?.phase !== "running") throw unavailable(`task ${spec.id} is moving or restoring`);
    };
    for await (const entry of query.scan(task?.stores ?? new Map(), options, check)) {
      yield entry;
      if (!pacer.mustYieldAfterRecord()) continue;
      tasks.state.limitCache();
      await pacer.nextSlice();
    }
  }
}
