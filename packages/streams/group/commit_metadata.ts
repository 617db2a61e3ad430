// The metadata of committed input offsets says which state and topics belong to them. That reveals
// a renamed store, a deleted topic, a moved offset, and a changelog from another point in time.

import type { TopicPartition } from "@odradek/base";
import { shellName } from "@odradek/base/texts/shell_word";
import { type CommittedOffset, Fault } from "@odradek/client";
import type { ExecutionPlan, PlannedSubtopology } from "../engine/plan.ts";
import { checkVersion, FORMAT_VERSIONS, VERSION_TAG } from "../storage/formats.ts";

/** The changelog's records before `offset` result in rows with this checksum. */
export type StoreCommit = readonly [name: string, kind: string, offset: number, checksum?: number];

/** A commit of the task that reads this partition. */
export interface CommitId extends TopicPartition {
  readonly serial: number;
}

/** What a task carries from each commit to the next. */
export interface CommitHistory {
  /** The last commits of stores that the task no longer has. */
  readonly dormant: readonly StoreCommit[];
  /** The offset after a transaction's last record, by repartition topic and partition. */
  readonly sent: Record<string, Record<number, number>>;
  /** Increases with each commit, if the application has both repartitions and state. */
  serial: number;
  /** The serial numbers of the commits that it depends on, in sparse arrays by partition. */
  readonly seen: Map<string, number[]>;
}

/** Release 0.4.0 writes and reads only the required fields, and no checksums. */
export interface CommitMetadata extends Partial<Omit<CommitHistory, "seen">> {
  readonly stores: readonly StoreCommit[];
  /** The task's input topics. */
  readonly inputs: readonly string[];
  /** The declared names of all repartitions, because any task may have written to them. */
  readonly repartitions: readonly string[];
  /** The committed offset. Odradek's tools keep metadata with this field when they move it. */
  readonly position?: number;
  /** Identifies the cluster and topic. It differs after a restore or failover. */
  readonly origin?: string;
  /** The origin of a repartition topic, if the application also has state. */
  readonly sentTo?: string | undefined;
  /** The state that the topology abandons. If a rollback adds it again, that is no renaming. */
  readonly removed?: readonly string[] | undefined;
  /** The first known partition count of this input; for a repartition, of all external inputs. */
  readonly sources?: Readonly<Record<string, number>>;
  /** See `encodeSeen`. */
  readonly seen?: Readonly<Record<string, string>>;
  readonly time?: unknown;
}

const PREFIX = `odradek-streams/${FORMAT_VERSIONS.commit} `;
/** The default of `offset.metadata.max.bytes`. */
export const METADATA_BYTES_MAX = 4096;
const UNVERIFIABLE = { sent: undefined, seen: undefined };
const OMISSIONS = [{}, UNVERIFIABLE, { ...UNVERIFIABLE, sources: undefined }];

/** Omits optional fields if the result would be too long. */
export function encodeCommitMetadata(
  { plan, subtopology }: { readonly plan: ExecutionPlan; readonly subtopology: PlannedSubtopology },
  fields: Omit<CommitMetadata, "inputs" | "repartitions">,
  bytesMax = METADATA_BYTES_MAX,
): { readonly metadata: string; readonly isComplete: boolean } {
  const inputs = subtopology.inputs.map(({ name }) => name);
  const repartitions = plan.repartitions.map(({ topic }) => topic.name);
  const encode = (some: object): string =>
    PREFIX + JSON.stringify({ ...some, inputs, repartitions });
  for (const [i, omitted] of OMISSIONS.entries()) {
    const metadata = encode({ ...fields, ...omitted });
    if (metadata.length <= bytesMax) return { metadata, isComplete: i === 0 };
  }
  // Without its time, a task would hold back those after a repartition forever.
  const time = plan.aligned.includes(subtopology) ? fields.time : undefined;
  const stores = fields.stores.map((store) => store.slice(0, 3));
  return { metadata: encode({ stores, time }), isComplete: false };
}

/** Undefined if a tool or consumer has written the offset. Throws Fault for a newer format. */
export function commitOf({ topic, metadata }: CommittedOffset): CommitMetadata | undefined {
  const tag = VERSION_TAG.exec(metadata);
  if (tag === null) return undefined;
  checkVersion("commit", Number(tag[1]), `A commit of ${topic}`);
  return JSON.parse(metadata.slice(tag[0].length));
}

export function commitsOf(offsets: readonly CommittedOffset[]): CommitMetadata[] {
  return offsets.flatMap((offset) => commitOf(offset) ?? []);
}

/** The event-time progress of an input, unless a tool has moved its offset since. */
export function timeOf(offset: CommittedOffset): unknown {
  const { time, position = offset.offset } = commitOf(offset) ?? {};
  return position === offset.offset ? time : undefined;
}

/** By name. The inputs of a task have different commits after its topology has changed. */
export function latestOf(stores: readonly StoreCommit[]): Map<string, StoreCommit> {
  return new Map(stores.toSorted((a, b) => a[2] - b[2]).map((store) => [store[0], store]));
}

/** The stores that have changelog records, including dormant ones. */
export function writtenStores(commits: readonly CommitMetadata[]): StoreCommit[] {
  return commits
    .flatMap(({ stores, dormant = [] }) => [...stores, ...dormant])
    .filter(([, , offset]) => offset > 0);
}

/** For each topic, a list by partition of the differences from `serial`, in base 36. */
export function encodeSeen({ seen, serial }: CommitHistory): Record<string, string> {
  const encode = (serials: number[]) => serials.map((one) => (serial - one).toString(36)).join();
  return Object.fromEntries(Array.from(seen, ([topic, serials]) => [topic, encode(serials)]));
}

export function dependenciesOf({
  seen = {},
  serial = 0,
}: Pick<CommitMetadata, "seen" | "serial">): CommitId[] {
  return Object.entries(seen).flatMap(([topic, list]) =>
    list.split(",").flatMap((digits, partition) => {
      return digits === ""
        ? []
        : { topic, partition, serial: serial - Number.parseInt(digits, 36) };
    }),
  );
}

export function dependOn({ seen }: CommitHistory, { topic, partition, serial }: CommitId): void {
  const serials = seen.getOrInsert(topic, []);
  serials[partition] = Math.max(serials[partition] ?? 0, serial);
}

export function historyOf(
  plan: ExecutionPlan,
  { operators }: PlannedSubtopology,
  commits: readonly CommitMetadata[],
): CommitHistory {
  const known = new Set([...operators.map(({ name }) => name), ...(plan.options.removed ?? [])]);
  const sent: CommitHistory["sent"] = {};
  for (const [topic, ends] of commits.flatMap((commit) => Object.entries(commit.sent ?? {}))) {
    if (plan.inputs.has(topic)) sent[topic] = { ...sent[topic], ...ends };
  }
  const history: CommitHistory = {
    dormant: [...latestOf(writtenStores(commits)).values()].filter(([name]) => !known.has(name)),
    sent,
    serial: Math.max(0, ...commits.map(({ serial = 0 }) => serial)),
    seen: new Map(),
  };
  for (const id of commits.flatMap(dependenciesOf)) {
    if (plan.inputs.has(id.topic)) dependOn(history, id);
  }
  return history;
}

/** The internal topics that must exist already. */
export function committedTopics(
  plan: ExecutionPlan,
  offsets: readonly CommittedOffset[],
): string[] {
  const commits = commitsOf(offsets);
  const stores = latestOf(commits.flatMap((commit) => commit.stores));
  return [
    ...plan.operators.flatMap((one) => (stores.get(one.name)?.[2] ? plan.changelogOf(one) : [])),
    ...plan.repartitions
      .filter(({ topic }) => commits.some(({ repartitions }) => repartitions.includes(topic.name)))
      .map(({ name }) => name),
  ];
}

/** Throws Fault "configuration" if the topology would lose or misread committed state. */
export function checkCommitMetadata(
  plan: ExecutionPlan,
  offsets: readonly CommittedOffset[],
): void {
  for (const committed of offsets) {
    const commit = commitOf(committed);
    const input = plan.inputs.get(committed.topic);
    if (commit === undefined || input === undefined) continue;
    const added = plan
      .subtopologyOf(input.name)
      .operators.filter((operator) => !commit.stores.some(([name]) => name === operator.name));
    const former = [...(commit.removed ?? []), ...(commit.dormant ?? []).map(([name]) => name)];
    const hasNewState = added.some(({ name }) => !former.includes(name));
    checkNames(plan, commit, hasNewState);
    const hasNewTable = added.some(({ source }) => source && input.handlers.includes(source));
    if (!hasNewTable || committed.offset === 0) continue;
    throw resetRequired(
      plan,
      `The new table of "${input.name}" would lack the records read so far`,
    );
  }
}

/** State that is only missing is that of a canary. Beside new state, it was probably renamed. */
function checkNames(plan: ExecutionPlan, commit: CommitMetadata, hasNewState: boolean): void {
  const kinds = new Map(plan.operators.map(({ name, kind }) => [name, kind]));
  const missing = new Set(
    commit.stores.flatMap(([name, , end]) => (end > 0 && !kinds.has(name) ? name : [])),
  ).difference(new Set(plan.options.removed));
  if (hasNewState && missing.size > 0) {
    throw new Fault("configuration", missingStateText(plan, [...missing]));
  }
  for (const [name, kind] of writtenStores([commit])) {
    if ((kinds.get(name) ?? kind) === kind) continue;
    const what = `State "${name}" was a ${kind}, and is now a ${kinds.get(name)}`;
    const remedy = `Give it a new name, and pass { removed: ["${name}"] } to topology()`;
    throw new Fault("configuration", `${what}. ${remedy}`);
  }
}

export function missingStateText({ id }: ExecutionPlan, names: readonly string[]): string {
  const list = JSON.stringify(names);
  const what = `Another version of "${id}" has state that this one lacks: ${list}`;
  const remedy = `To abandon it, pass { removed: ${list} } to topology()`;
  return `${what}. If it was renamed, restore its name. ${remedy}`;
}

/** An error after which the state no longer matches the inputs. */
export function resetRequired(plan: ExecutionPlan, what: string): Fault {
  const inputs = plan.externalInputs.join(",");
  const id = shellName("--application-id", plan.id);
  const command = `streams-application-reset ${id} --input-topics ${inputs}`;
  return new Fault(
    "configuration",
    `${what}. To rebuild the state, stop all instances and run odradek ${command}`,
  );
}
