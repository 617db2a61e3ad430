// The metadata of committed input offsets says which state and topics belong to them. That reveals
// a renamed store, a deleted topic, and a former leader that lacks the end of a changelog.

import { type CommittedOffset, Fault } from "@odradek/client";
import type { ExecutionPlan, PlannedSubtopology } from "../engine/plan.ts";
import type { Operator } from "../engine/state.ts";
import { checkVersion, FORMAT_VERSIONS, VERSION_TAG } from "../storage/formats.ts";

export interface CommitMetadata {
  /** The task's stores. Each changelog reaches at least to `offset`. */
  readonly stores: readonly (readonly [name: string, kind: string, offset: number])[];
  /** The task's input topics. */
  readonly inputs: readonly string[];
  /** The declared names of all repartitions, because any task may have written to them. */
  readonly repartitions: readonly string[];
}

const PREFIX = `odradek-streams/${FORMAT_VERSIONS.commit} `;
/** The default of `offset.metadata.max.bytes`. */
export const METADATA_BYTES_MAX = 4096;

export function encodeCommitMetadata(
  plan: ExecutionPlan,
  { operators, inputs }: PlannedSubtopology,
  offsetOf: (operator: Operator) => number,
): string {
  const metadata: CommitMetadata = {
    stores: operators.map((operator) => [operator.name, operator.kind, offsetOf(operator)]),
    inputs: inputs.map(({ name }) => name),
    repartitions: plan.repartitions.map(({ topic }) => topic.name),
  };
  return PREFIX + JSON.stringify(metadata);
}

/** Adds the event-time progress of one input, unless the result would be too long. */
export function withTime(metadata: string, time: unknown): string {
  if (time === undefined) return metadata;
  const extended = `${metadata.slice(0, -1)},"time":${JSON.stringify(time)}}`;
  return extended.length > METADATA_BYTES_MAX ? metadata : extended;
}

/** What `withTime` has added, if anything. */
export function timeOf({ metadata }: CommittedOffset): unknown {
  return metadata.startsWith(PREFIX) ? JSON.parse(metadata.slice(PREFIX.length)).time : undefined;
}

/** Concatenates the lists. Offsets that a tool or a consumer has committed add nothing. */
export function decodeCommitMetadata(offsets: readonly CommittedOffset[]): CommitMetadata {
  for (const { topic, metadata } of offsets) {
    checkVersion("commit", Number(VERSION_TAG.exec(metadata)?.[1] ?? 0), `A commit of ${topic}`);
  }
  const all = offsets
    .filter(({ metadata }) => metadata.startsWith(PREFIX))
    .map(({ metadata }): CommitMetadata => JSON.parse(metadata.slice(PREFIX.length)));
  return {
    stores: all.flatMap(({ stores }) => stores),
    inputs: all.flatMap(({ inputs }) => inputs),
    repartitions: all.flatMap(({ repartitions }) => repartitions),
  };
}

/** The internal topics that must exist already. */
export function committedTopics(
  plan: ExecutionPlan,
  offsets: readonly CommittedOffset[],
): string[] {
  const { stores, repartitions } = decodeCommitMetadata(offsets);
  const written = new Set(stores.flatMap(([name, , offset]) => (offset > 0 ? name : [])));
  return [
    ...plan.operators.filter(({ name }) => written.has(name)).map((one) => plan.changelogOf(one)),
    ...plan.repartitions
      .filter(({ topic }) => repartitions.includes(topic.name))
      .map(({ name }) => name),
  ];
}

/** Throws Fault "configuration" if the topology would lose or misread committed state. */
export function checkCommitMetadata(
  plan: ExecutionPlan,
  offsets: readonly CommittedOffset[],
): void {
  const { stores, repartitions } = decodeCommitMetadata(offsets);
  const kinds = new Map(plan.operators.map(({ name, kind }) => [name, kind]));
  const used = stores.filter(([, , offset]) => offset > 0);
  const missing = new Set([
    ...used.map(([name]) => name).filter((name) => !kinds.has(name)),
    ...repartitions.filter((name) => !plan.repartitions.some(({ topic }) => topic.name === name)),
  ]).difference(new Set(plan.options.removed));
  if (missing.size > 0) {
    const list = JSON.stringify([...missing]);
    const what = `Another version of "${plan.id}" has state that this one lacks: ${list}`;
    const remedy = `To abandon it, pass { removed: ${list} } to topology()`;
    throw new Fault("configuration", `${what}. If it was renamed, restore its name. ${remedy}`);
  }
  for (const [name, kind] of used) {
    if ((kinds.get(name) ?? kind) === kind) continue;
    const what = `State "${name}" was a ${kind}, and is now a ${kinds.get(name)}`;
    const remedy = `Give it a new name, and pass { removed: ["${name}"] } to topology()`;
    throw new Fault("configuration", `${what}. ${remedy}`);
  }
  for (const offset of offsets) checkTable(plan, offset);
}

function checkTable(plan: ExecutionPlan, committed: CommittedOffset): void {
  const input = plan.inputs.get(committed.topic);
  if (!input?.isTable || committed.offset === 0 || !committed.metadata.startsWith(PREFIX)) return;
  const { stores } = decodeCommitMetadata([committed]);
  const tables = plan.operators.filter(({ source }) => source && input.handlers.includes(source));
  if (tables.every((table) => stores.some(([name]) => name === table.name))) return;
  throw resetRequired(plan, `The new table of "${input.name}" would lack the records read so far`);
}

/** An error after which the state no longer matches the inputs. */
export function resetRequired(plan: ExecutionPlan, what: string): Fault {
  const inputs = plan.externalInputs.join(",");
  const command = `streams-application-reset --application-id ${plan.id} --input-topics ${inputs}`;
  return new Fault(
    "configuration",
    `${what}. To rebuild the state, stop all instances and run odradek ${command}`,
  );
}
