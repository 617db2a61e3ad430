// Classifies config keys by the table of extension state.

import { CONFIG_RESOURCE } from "../image.ts";
import type { StateKind, StateResource } from "./kind.ts";
import { RESERVED_PREFIXES, STATE_KINDS } from "./table.ts";

export interface StateOwner {
  readonly resourceType: number;
  readonly resourceName: string;
}

/** Where one value is stored. */
export interface StateAddress {
  readonly resource: StateResource;
  /** Empty for the cluster. */
  readonly resourceName: string;
  readonly key: string;
}

export function kindOf(resource: StateResource | undefined, key: string): StateKind | undefined {
  return STATE_KINDS.find((kind) => kind.resource === resource && hasKey(kind, key));
}

/** Whether only the controller writes the key. Clients can neither list nor alter it. */
export function isHiddenKey(key: string): boolean {
  return (
    isReservedKey(key) || STATE_KINDS.some((one) => one.access === "hidden" && hasKey(one, key))
  );
}

export function isReservedKey(key: string): boolean {
  return RESERVED_PREFIXES.some((prefix) => key.startsWith(prefix));
}

/** AlterConfigs deletes every key that it omits, but tools for Kafka do not know these. */
export function isKeptIfOmitted(resource: StateOwner, key: string): boolean {
  return isHiddenKey(key) || kindOf(stateResourceOf(resource), key)?.access === "kept";
}

/** `name` is a topic, or for cluster state the rest of the key after the kind's prefix. */
export function addressOf({ resource, key }: StateKind, name = ""): StateAddress {
  if (resource === "cluster") return { resource, resourceName: "", key: key + name };
  return { resource, resourceName: name, key };
}

/** The inverse of `addressOf`. */
export function nameOf(kind: StateKind, { resourceName, key }: StateAddress): string {
  return kind.resource === "cluster" ? key.slice(kind.key.length) : resourceName;
}

/** Undefined for a resource that cannot have extension state. */
export function stateResourceOf({
  resourceType,
  resourceName,
}: StateOwner): StateResource | undefined {
  if (resourceType === CONFIG_RESOURCE.topic) return "topic";
  if (resourceType === CONFIG_RESOURCE.group) return "group";
  return resourceType === CONFIG_RESOURCE.broker && resourceName === "" ? "cluster" : undefined;
}

export function configResourceOf({ resource, resourceName }: StateAddress): StateOwner {
  return {
    resourceType: CONFIG_RESOURCE[resource === "cluster" ? "broker" : resource],
    resourceName,
  };
}

function hasKey(kind: StateKind, key: string): boolean {
  return kind.key.endsWith(".") ? key.startsWith(kind.key) : key === kind.key;
}
