// The metadata of committed input offsets says which state belongs to them. That reveals a renamed
// store, a deleted changelog, and a former leader that lacks the end of one.

import { type CommittedOffset, Fault } from "@odradek/client";
import type { ExecutionPlan } from "../engine/plan.ts";

export interface CommittedStore {
  readonly name: string;
  readonly kind: string;
  /** The changelog is at least this long. */
  readonly offset: number;
}

const PREFIX = "odradek-streams/1 ";
/** The default of `offset.metadata.max.bytes`. */
export const METADATA_BYTES_MAX = 4096;

export function encodeCommitMetadata(stores: readonly CommittedStore[]): string {
  return PREFIX + stores.map(({ name, kind, offset }) => `${name}:${kind}:${offset}`).join(",");
}

/** Offsets that a tool or a consumer has committed name no stores. */
export function committedStores(offsets: readonly CommittedOffset[]): CommittedStore[] {
  return offsets
    .filter(({ metadata }) => metadata.startsWith(PREFIX))
    .flatMap(({ metadata }) => [...metadata.matchAll(/([\w.-]+):([a-z ]+):(\d+)/g)])
    .map(([, name = "", kind = "", offset]) => ({ name, kind, offset: Number(offset) }));
}

/** Throws Fault "configuration" if the topology would lose or misread committed state. */
export function checkCommittedStores(plan: ExecutionPlan, stores: readonly CommittedStore[]): void {
  const declared = new Map(plan.operators.map(({ name, kind }) => [name, kind]));
  const used = stores.filter(({ offset }) => offset > 0);
  const names = new Set(used.map(({ name }) => name));
  const missing = [...names.difference(declared).difference(new Set(plan.options.removed))];
  if (missing.length > 0) {
    const list = JSON.stringify(missing);
    const what = `Application "${plan.id}" has state that its topology does not declare: ${list}`;
    const remedy = `To abandon it, pass { removed: ${list} } to topology()`;
    throw new Fault("configuration", `${what}. If it was renamed, restore its name. ${remedy}`);
  }
  const changed = used.find(({ name, kind }) => (declared.get(name) ?? kind) !== kind);
  if (changed === undefined) return;
  const { name, kind } = changed;
  const what = `State "${name}" was a ${kind}, and is now declared as a ${declared.get(name)}`;
  throw new Fault("configuration", `${what}. Give it a new name`);
}

/** An error after which the state no longer matches the inputs. */
export function resetRequired(plan: ExecutionPlan, what: string): Fault {
  const inputs = plan.externalInputs.join(",");
  const command = `streams-application-reset --application-id ${plan.id} --input-topics ${inputs}`;
  return new Fault(
    "configuration",
    `${what}. To rebuild the state, stop all instances and run ${command}`,
  );
}
