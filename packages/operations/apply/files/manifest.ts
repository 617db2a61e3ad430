// Reads the files of one `apply` into a manifest.

import { Fault } from "@odradek/base";
import { type Declared, type DeclaredState, quotaLabel, resourceLabel } from "../state.ts";
import { isKustomization, readIncludes } from "./kustomization.ts";
import { readNative } from "./native.ts";
import { ignoreKind, StrimziReader } from "./strimzi.ts";
import { YamlReader } from "./yaml_tree.ts";
import { invalidAt } from "./yaml_value.ts";

export interface YamlFile {
  readonly path: string;
  readonly text: string;
}

/**
 * Throws Fault "configuration" for the first error, with its file and line. `strimziClusters`
 * selects Kubernetes resources by their label `strimzi.io/cluster`.
 */
export function parseManifest(
  files: readonly YamlFile[],
  strimziClusters?: readonly string[],
): DeclaredState {
  const manifest: DeclaredState = {
    sections: new Set(),
    resources: [],
    users: [],
    acls: [],
    quotas: [],
    unmanagedTopics: new Set(),
    unmanagedUsers: new Set(),
    ownedUsers: new Set(),
    spared: new Set(),
    unreadable: [],
    includes: new Map(),
    incomplete: new Map(),
    strimziClusters: new Set(),
    warnings: [],
  };
  const yaml = new YamlReader();
  const strimzi = new StrimziReader(manifest, strimziClusters);
  for (const { path, text } of files) {
    let isEmpty = true;
    for (const document of yaml.documents(text, path)) {
      isEmpty = false;
      const keys = document.mapping();
      if (isKustomization(document, path)) {
        ignoreKind(document, "Kustomization", manifest);
        readIncludes(document, path, manifest);
      } else if (keys.has("kind") || keys.has("apiVersion")) strimzi.read(document);
      else readNative(document, path, manifest);
    }
    // An empty file is usually the result of a failed command, and --prune must not act on it.
    if (isEmpty) throw new Fault("configuration", `Cannot use "${path}": it is empty`);
  }
  strimzi.finish();
  checkUnique(manifest.resources, resourceLabel);
  // Brokers validate each new topic by itself, so they would report this only at its creation.
  checkUnique(
    manifest.resources.filter(({ type }) => type === "topic"),
    ({ name }) => `a topic that collides with ${name.replaceAll(".", "_")} ("." equals "_")`,
  );
  checkUnique(manifest.users, ({ name }) => `user ${name}`);
  checkUnique(manifest.quotas, (quota) => `quota ${quotaLabel(quota)}`);
  return manifest;
}

function checkUnique<T>(entries: readonly Declared<T>[], labelOf: (entry: T) => string): void {
  const origins = new Map<string, string>();
  for (const entry of entries) {
    const label = labelOf(entry);
    const first = origins.get(label);
    if (first !== undefined) {
      throw invalidAt(entry.origin, `${label} is already declared in ${first}`);
    }
    origins.set(label, entry.origin);
  }
}
