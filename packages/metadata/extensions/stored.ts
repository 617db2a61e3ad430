// Reads the extension state of an image, and makes the records that change it. An unreadable value
// stays distinct from an absent one, and no record made here replaces it.

import { runSteps } from "@odradek/base/steps";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { type ClusterImage, configKey } from "../image.ts";
import { MapSummary } from "../map_summary.ts";
import type { DecodedState } from "./codec.ts";
import {
  addressOf,
  type StateOwner,
  configResourceOf,
  isReservedKey,
  kindOf,
  type StateAddress,
  stateResourceOf,
} from "./keys.ts";
import type { StateKind } from "./kind.ts";
import { type UnreadableState, unreadableMessage, unreadableRemedy } from "./messages.ts";

type Image = Pick<ClusterImage, "configs">;

export interface StateEntry extends StateAddress {
  /** Undefined for a reserved key that this release does not know. */
  readonly kind: StateKind | undefined;
  readonly text: string;
  readonly decoded: DecodedState<unknown>;
}

export interface StateChange<Value> {
  /** See `addressOf`. */
  readonly name?: string;
  /** Null deletes the state. */
  readonly value: Value | null;
}

type Configs = ReadonlyMap<string, string>;
type StatesByKey = ReadonlyMap<string, StateEntry>;

const NONE: StatesByKey = new Map();
const UNKNOWN_KEY = { ok: false, problem: "this release does not know the key" } as const;

// The configs of an image never change, so each set is decoded once.
const byResource = new WeakMap<ReadonlyMap<string, string>, StatesByKey>();
const byImage = new WeakMap<Image["configs"], readonly StateEntry[]>();
// The cluster can have thousands of entries, and a record changes one. An entry depends only on its
// key and text, so it can be reused in any image.
let lastOfCluster = NONE;

export function resourceState(image: Image, owner: StateOwner): StatesByKey {
  return statesIn(image.configs.get(configKey(owner.resourceType, owner.resourceName)), owner);
}

function statesIn(configs: Configs | undefined, owner: StateOwner): StatesByKey {
  const { resourceName } = owner;
  const resource = stateResourceOf(owner);
  if (configs === undefined || resource === undefined) return NONE;
  const cached = byResource.get(configs);
  if (cached !== undefined) return cached;
  const states = new Map<string, StateEntry>();
  for (const [key, text] of configs) {
    const previous = resource === "cluster" ? lastOfCluster.get(key) : undefined;
    if (previous?.text === text) {
      states.set(key, previous);
      continue;
    }
    const kind = kindOf(resource, key);
    if (kind === undefined && !isReservedKey(key)) continue;
    // Subtracting the last entry of a list leaves an empty value.
    if (kind?.access === "kept" && text.trim() === "") continue;
    const decoded = kind?.codec.decode(text, kind.version) ?? UNKNOWN_KEY;
    states.set(key, { resource, resourceName, key, kind, text, decoded });
  }
  if (resource === "cluster") lastOfCluster = states;
  byResource.set(configs, states.size === 0 ? NONE : states);
  return states;
}

/** The inverse of `configKey`. */
export function resourceOfKey(key: string): StateOwner {
  const space = key.indexOf(" ");
  return { resourceType: Number(key.slice(0, space)), resourceName: key.slice(space + 1) };
}

const stateIndex = new MapSummary<Configs, { readonly hasState: boolean }>((entries, children) => ({
  hasState:
    children.some(({ hasState }) => hasState) ||
    entries.some(([key, configs]) => statesIn(configs, resourceOfKey(key)).size > 0),
}));

/** The cost follows the resources that have state, not all that have configs. */
export function allState(image: Image): readonly StateEntry[] {
  const known = byImage.get(image.configs);
  if (known !== undefined) return known;
  runSteps(stateIndex.of(image.configs));
  const candidates = runSteps(stateIndex.candidates(image.configs, ({ hasState }) => hasState));
  const states = candidates.flatMap(([key, configs]) => [
    ...statesIn(configs, resourceOfKey(key)).values(),
  ]);
  byImage.set(image.configs, states);
  return states;
}

export function unreadableAmong(states: Iterable<StateEntry>): UnreadableState[] {
  const unreadable: UnreadableState[] = [];
  for (const { resource, resourceName, key, decoded } of states) {
    if (!decoded.ok) unreadable.push({ resource, resourceName, key, problem: decoded.problem });
  }
  return unreadable;
}

/** Throws Refusal if one of the states is unreadable. */
export function checkReadable(states: Iterable<StateEntry>): void {
  const [first] = unreadableAmong(states);
  if (first !== undefined) throw unreadableError(first);
}

/** Undefined if the state is absent. For `name`, see `addressOf`. */
export function readState<Value>(
  image: Image,
  kind: StateKind<Value>,
  name = "",
): DecodedState<Value> | undefined {
  const address = addressOf(kind, name);
  const state = resourceState(image, configResourceOf(address)).get(address.key);
  return state?.decoded as DecodedState<Value> | undefined;
}

/** Like `readState`, for a decision that depends on the value. Throws Refusal if unreadable. */
export function checkedState<Value>(
  image: Image,
  kind: StateKind<Value>,
  name = "",
): Value | undefined {
  const decoded = readState(image, kind, name);
  if (decoded === undefined || decoded.ok) return decoded?.value;
  throw unreadableError({ ...addressOf(kind, name), problem: decoded.problem });
}

/** The cluster's states of one kind whose names begin with `prefix`, by the rest of the name. */
export function readStates<Value>(
  image: Image,
  kind: StateKind<Value>,
  prefix = "",
): [name: string, decoded: DecodedState<Value>][] {
  const address = addressOf(kind, prefix);
  return [...resourceState(image, configResourceOf(address)).values()]
    .filter(({ key }) => key.startsWith(address.key))
    .map(({ key, decoded }) => [key.slice(address.key.length), decoded as DecodedState<Value>]);
}

/** Throws Refusal if the stored value is unreadable, or the new one would be. */
export function stateRecord<Value>(
  image: Image,
  kind: StateKind<Value>,
  { name, value }: StateChange<NoInfer<Value>>,
): Extract<MetadataRecordDraft, { readonly type: "ConfigRecord" }> {
  checkedState(image, kind, name);
  const address = addressOf(kind, name);
  const text = value === null ? null : kind.codec.encode(value);
  const decoded = text === null ? undefined : kind.codec.decode(text, kind.version);
  if (decoded?.ok === false) {
    throw new Refusal("INVALID_REQUEST", `Cannot store ${address.key}: ${decoded.problem}`);
  }
  return { type: "ConfigRecord", ...configResourceOf(address), name: address.key, value: text };
}

function unreadableError(state: UnreadableState): Refusal {
  return new Refusal("POLICY_VIOLATION", `${unreadableMessage(state)}. ${unreadableRemedy(state)}`);
}
