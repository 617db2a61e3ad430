// Lists extension state for tools, without its values. A tool names one of these keys in a
// DescribeConfigs request for the cluster-wide broker configs. The response repeats the key: first
// without a value, then once for each state. Kafka returns no entry.

import type { ClusterImage } from "../image.ts";
import { nameOf, type StateAddress } from "./keys.ts";
import { oldVoterProblem, unsupportedVoterProblem } from "./old_nodes.ts";
import { allState, type StateEntry } from "./stored.ts";
import { EXTENSION_STATE, RESERVED_PREFIXES } from "./table.ts";

export const LISTING_KEYS = {
  all: "odradek.extension.list.all",
  unreadable: "odradek.extension.list.unreadable",
  fences: "odradek.extension.list.fences",
  oldControllers: "odradek.extension.list.old.controllers",
  rejections: "odradek.extension.list.rejections",
} as const;

/** The value of an entry, as JSON. */
export interface ListedState extends StateAddress {
  /** Why the node cannot read the value; absent if it can. */
  readonly problem?: string | undefined;
}

/** A registered controller that must not be a voter. The image does not say whether it is one. */
export interface OldController {
  readonly id: number;
  readonly problem: string;
}

/** A broker has rejected a new producer in the last minute, because of this config's limit. */
export interface ProducerRejection {
  readonly broker: number;
  readonly limit: string;
}

/** The type of the entries of each listing. */
export interface Listings {
  readonly all: ListedState;
  readonly unreadable: ListedState;
  readonly fences: ListedState;
  readonly oldControllers: OldController;
  readonly rejections: ProducerRejection;
}

/** Whether the caller may see the name and the configs of a resource. */
export type Visibility = (type: "Topic" | "Group", name: string) => boolean;

export interface ListingSources {
  readonly isVisible: Visibility;
  /** Absent on a controller. */
  readonly rejections?: (() => readonly ProducerRejection[]) | undefined;
}

/** Keeps an entry within the protocol's limit for strings, even if all characters are escaped. */
const NAME_LENGTH_MAX = 2000;

/** The entries for the listing keys among `keys`. */
export function listState(
  image: ClusterImage,
  keys: readonly string[] | null,
  { isVisible, rejections }: ListingSources,
): { readonly name: string; readonly value: string | null }[] {
  const requested = Object.values(LISTING_KEYS).filter((name) => keys?.includes(name));
  return requested.flatMap((name) => {
    if (name === LISTING_KEYS.rejections) return entriesOf(name, rejections?.() ?? []);
    const anonymize = anonymizer();
    const redact = (state: StateEntry) =>
      isDisclosed(state, isVisible) ? state : anonymize(state);
    if (name === LISTING_KEYS.oldControllers) {
      const old = [...image.controllers.values()].flatMap(({ id }): OldController[] => {
        const problem = unsupportedVoterProblem(image, id) ?? oldVoterProblem(image, id, redact);
        return problem === undefined ? [] : [{ id, problem }];
      });
      return entriesOf(name, old);
    }
    const listed = allState(image)
      .filter(({ decoded }) => name !== LISTING_KEYS.unreadable || !decoded.ok)
      .filter(({ kind }) => name !== LISTING_KEYS.fences || kind === EXTENSION_STATE.fence)
      .map(redact)
      .map(
        ({ resource, resourceName, key, decoded }): ListedState => ({
          resource,
          resourceName: resourceName.slice(0, NAME_LENGTH_MAX),
          key: key.slice(0, NAME_LENGTH_MAX),
          problem: decoded.ok ? undefined : decoded.problem,
        }),
      );
    return entriesOf(name, listed);
  });
}

function entriesOf(name: string, listed: readonly object[]) {
  return [null, ...listed.map((one) => JSON.stringify(one))].map((value) => ({ name, value }));
}

function isDisclosed(state: StateEntry, isVisible: Visibility): boolean {
  const { kind, resource, resourceName } = state;
  if (resource === "topic") return isVisible("Topic", resourceName);
  if (resource === "group") return isVisible("Group", resourceName);
  // The key of a newer release may contain the name of any topic.
  if (kind === undefined) return isVisible("Topic", "*");
  if (kind !== EXTENSION_STATE.detachedTopic) return true;
  const name = nameOf(kind, state);
  return isVisible("Topic", name.slice(name.indexOf(".") + 1));
}

/** Keeps only the kind of an entry, and numbers the names of each kind so that tools can count. */
function anonymizer(): (state: StateEntry) => StateEntry {
  const byPrefix = new Map<string, Map<string, string>>();
  return (state) => {
    const { kind, resource, resourceName, key } = state;
    const prefix = kind?.key ?? RESERVED_PREFIXES.find((one) => key.startsWith(one)) ?? "";
    const aliases = byPrefix.getOrInsertComputed(prefix, () => new Map());
    const name = resource === "cluster" ? key : resourceName;
    const alias = aliases.getOrInsert(name, `<unauthorized-${aliases.size + 1}>`);
    if (resource === "cluster") return { ...state, key: prefix + alias };
    return { ...state, resourceName: alias, key: prefix };
  };
}
