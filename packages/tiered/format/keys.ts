// The keys of the bucket: see "Bucket format" in the README. Numbers are zero-padded, so that the
// order of strings is the order of terms and offsets.

import type { RemotePartition, RemoteTopic } from "../contract.ts";

/** `<leader epoch>-<broker epoch>-<counter>`. It identifies one writer of a partition. */
export type Term = string;

export const MANIFEST_FOLDER = "manifest/";
export const DATA_FOLDER = "data/";
/** A fence sorts before the manifests of its term. */
export const FENCE_SEQUENCE = 0;

/** "pending" marks a multipart upload of the "log" object with the same name. */
export type DataSuffix = "log" | "index" | "page" | "pending";

const TERM = String.raw`\d{10}-\d{20}-\d{10}`;
const MANIFEST_NAME = new RegExp(String.raw`^(${TERM})-(\d{10})$`);
const DATA_NAME = new RegExp(String.raw`^(\d{20})-(${TERM})-(\d{10})$`);

export function clusterPrefix(keyPrefix: string, clusterId: string): string {
  return `${keyPrefix}${folderOf(clusterId)}`;
}

export function topicPrefix(cluster: string, { topicId, tieringId }: RemoteTopic): string {
  return `${cluster}${folderOf(topicId)}${folderOf(tieringId)}`;
}

export function partitionPrefix(cluster: string, partition: RemotePartition): string {
  return `${topicPrefix(cluster, partition)}${partition.partition}/`;
}

/** A cluster id can be any string, and no id may select its parent folder. */
function folderOf(id: string): string {
  const hex = (unit: string): string => `=${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return `${id.replace(/[^\w-]/g, hex) || "="}/`;
}

export function termOf(leaderEpoch: number, brokerEpoch: number, counter: number): Term {
  return `${padded(leaderEpoch, 10)}-${padded(brokerEpoch, 20)}-${padded(counter, 10)}`;
}

export function leaderEpochOf(term: Term): number {
  return Number.parseInt(term, 10);
}

export interface ManifestName {
  readonly term: Term;
  readonly sequence: number;
}

export function manifestKey(prefix: string, { term, sequence }: ManifestName): string {
  return `${prefix}${MANIFEST_FOLDER}${term}-${padded(sequence, 10)}`;
}

export function parseManifestKey(prefix: string, key: string): ManifestName | undefined {
  const [, term, sequence] = MANIFEST_NAME.exec(after(prefix + MANIFEST_FOLDER, key)) ?? [];
  return term === undefined ? undefined : { term, sequence: Number(sequence) };
}

export interface DataName {
  readonly startOffset: number;
  readonly term: Term;
  /** Counts the segments and pages of a term, so that no key is written with different bytes. */
  readonly serial: number;
}

export function dataName({ startOffset, term, serial }: DataName): string {
  return `${padded(startOffset, 20)}-${term}-${padded(serial, 10)}`;
}

export function parseDataName(name: string): DataName | undefined {
  const [, startOffset, term, serial] = DATA_NAME.exec(name) ?? [];
  if (term === undefined) return undefined;
  return { startOffset: Number(startOffset), term, serial: Number(serial) };
}

export function dataKey(prefix: string, name: string, suffix: DataSuffix): string {
  return `${prefix}${DATA_FOLDER}${name}.${suffix}`;
}

export function parseDataKey(prefix: string, key: string): DataName | undefined {
  const [, name] =
    /^(.*)\.(?:log|index|page|pending)$/.exec(after(prefix + DATA_FOLDER, key)) ?? [];
  return name === undefined ? undefined : parseDataName(name);
}

function after(folder: string, key: string): string {
  return key.startsWith(folder) ? key.slice(folder.length) : "";
}

function padded(value: number, digits: number): string {
  return String(value).padStart(digits, "0");
}
