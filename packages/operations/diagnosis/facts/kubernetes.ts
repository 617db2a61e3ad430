// What a report holds of Kubernetes.

import { lastLineOf, type ReportContent } from "./content.ts";
import { parsed } from "./parsed.ts";

export interface ToldPod {
  readonly name: string;
  readonly phase: string;
  readonly isReady: boolean;
  /** Wall clock; of the last change of readiness. */
  readonly sinceMs: number | null;
  /** Why it cannot be placed or started. */
  readonly problems: readonly string[];
  readonly restarts: number;
  /** The last line that the container had written by then. */
  readonly lastWords?: string;
  /** The container's last end; its reason is `OOMKilled` or `Error`, say. */
  readonly lastEnd?: { readonly reason: string; readonly exitCode: number; readonly atMs: number };
}

export interface ToldResource {
  /** `Kafka my-cluster`. */
  readonly name: string;
  readonly problem: string;
  readonly sinceMs: number | null;
}

export interface ToldWarning {
  readonly object: string;
  readonly reason: string;
  readonly message: string;
  readonly count: number;
  readonly lastMs: number;
}

export interface ToldCertificate {
  readonly secret: string;
  readonly subject: string;
  readonly notAfterMs: number;
}

export interface Kubernetes {
  readonly pods: readonly ToldPod[];
  readonly resources: readonly ToldResource[];
  readonly warnings: readonly ToldWarning[];
  readonly certificates: readonly ToldCertificate[];
}

export const KUBERNETES_FACTS = "reports/facts.json";

const NOTHING: Kubernetes = { pods: [], resources: [], warnings: [], certificates: [] };

export async function kubernetesFacts(content: ReportContent): Promise<Kubernetes> {
  const told = parsed<Kubernetes>(await content.text(KUBERNETES_FACTS)) ?? NOTHING;
  const pods = told.pods.map(async (pod) => {
    const isWell = pod.isReady && pod.lastEnd === undefined;
    const lastWords = isWell ? undefined : await lastLine(content, pod.name);
    return lastWords === undefined ? pod : { ...pod, lastWords };
  });
  return { ...told, pods: await Promise.all(pods) };
}

/** Returns the last line of the run before, else of this one, which may have ended too. */
async function lastLine(content: ReportContent, pod: string): Promise<string | undefined> {
  const logs = content.names.filter((name) => name.startsWith(`reports/logs/${pod}`));
  for (const name of logs.toSorted((a, b) => Number(b.endsWith(".0")) - Number(a.endsWith(".0")))) {
    const line = await lastLineOf(content, name);
    if (line !== "") return parsed<{ readonly msg?: string }>(line)?.msg ?? line;
  }
  return undefined;
}
