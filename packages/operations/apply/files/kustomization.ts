// Recognizes Kustomize's files. `apply` does not render them, but --prune must know their sources.

import { dirname, resolve } from "node:path";
import { type DeclaredState, SECTIONS } from "../state.ts";
import type { YamlValue } from "./yaml_value.ts";

export const KUSTOMIZATION_FILE = /(^|[\\/])(kustomization\.ya?ml|Kustomization)$/;

/** Kustomize finds its file by name, so `kind` is optional there. */
export function isKustomization(document: YamlValue, path: string): boolean {
  const fields = document.mapping();
  if (fields.has("kind")) return fields.get("kind")?.content === "Kustomization";
  return KUSTOMIZATION_FILE.test(path) && !SECTIONS.some((section) => fields.has(section));
}

export function readIncludes(document: YamlValue, path: string, manifest: DeclaredState): void {
  for (const field of ["resources", "bases", "components"]) {
    const list = document.optional(field);
    if (list === undefined || !Array.isArray(list.content)) continue;
    for (const { content, origin } of list.list()) {
      if (typeof content !== "string") continue;
      manifest.includes.set(resolve(dirname(path), content), `${origin}: ${content}`);
    }
  }
}
