// Resources of Kubernetes as the report keeps them. Pure.

import { HIDDEN } from "@odradek/metadata/configs/security/redact";
import { redactResource } from "../redaction/documents.ts";
import type { KubernetesObject } from "./kubectl.ts";

/** Folders are called as kubectl calls the kind: `pods`, `networkpolicies`. */
export function folderOf({ kind }: Pick<KubernetesObject, "kind">): string {
  const name = kind.toLowerCase();
  if (/(s|x|ch|sh)$/.test(name)) return `${name}es`;
  return name.endsWith("y") ? `${name.slice(0, -1)}ies` : `${name}s`;
}

/** A resource with only the values that are known to be harmless. A secret keeps only its keys. */
export function withoutSecrets(object: KubernetesObject): object {
  const { kind, data, stringData, spec } = object;
  // The spec of a definition is a schema that comes with the operator.
  if (kind === "CustomResourceDefinition") {
    return { ...redactResource({ ...object, spec: null }), spec };
  }
  if (kind !== "Secret") return redactResource(object);
  return {
    ...redactResource(object),
    ...(data === undefined ? {} : { data: hidden(data) }),
    ...(stringData === undefined ? {} : { stringData: hidden(stringData) }),
  };
}

function hidden(values: unknown): Record<string, string> {
  return Object.fromEntries(Object.keys(values ?? {}).map((name) => [name, HIDDEN]));
}

export interface KubernetesEvent extends KubernetesObject {
  readonly type?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly count?: number;
  readonly involvedObject?: { readonly kind: string; readonly name: string };
  readonly lastTimestamp?: string | null;
  readonly eventTime?: string | null;
}

export function timeOf({ lastTimestamp, eventTime, metadata }: KubernetesEvent): string {
  const created = (metadata as { creationTimestamp?: string }).creationTimestamp;
  return lastTimestamp ?? eventTime ?? created ?? "";
}

/** A table, the newest last. */
export function eventsText(events: readonly KubernetesEvent[]): string {
  const rows = events
    .toSorted((a, b) => (timeOf(a) < timeOf(b) ? -1 : 1))
    .map((one) => [
      timeOf(one),
      one.type ?? "",
      one.reason ?? "",
      `${one.involvedObject?.kind ?? ""}/${one.involvedObject?.name ?? ""}`.toLowerCase(),
      (one.message ?? "").replaceAll(/\s*\n\s*/g, " "),
    ]);
  const all = [["LAST SEEN", "TYPE", "REASON", "OBJECT", "MESSAGE"], ...rows];
  const widths = [0, 1, 2, 3].map((i) => Math.max(...all.map((row) => row[i]?.length ?? 0)));
  return all
    .map((row) =>
      row
        .map((cell, i) => cell.padEnd(widths[i] ?? 0))
        .join("   ")
        .trimEnd(),
    )
    .map((line) => `${line}\n`)
    .join("");
}
