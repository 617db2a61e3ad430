// Lets a pod of the cluster make the report of its nodes: it reaches them all, and may log in as
// the node that it is. What comes is taken over file by file.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Miss, Save, ReportStep } from "@odradek/operations/diagnosis/collect/step";
import { openReport } from "../content.ts";
import { parsed } from "@odradek/operations/diagnosis/facts/parsed";
import { MANIFEST, type Manifest } from "@odradek/operations/diagnosis/facts/manifest";
import type { Kubectl, KubernetesObject } from "./kubectl.ts";
import type { PodStatus } from "./told_facts.ts";

/** Containers of nodes, with the command there and what tells it who the node is. */
const COMMANDS: ReadonlyMap<string, readonly string[]> = new Map([
  ["odradek", ["odradek", "report", "--as-node"]],
  // Strimzi's.
  [
    "kafka",
    ["/opt/kafka/bin/odradek", "report", "--as-node=/opt/kafka/custom-config/server.config"],
  ],
]);
const LIMIT_MS = 55_000;
const HEAP_MS = 180_000;
/** Enough to get past some that have just died. */
const PODS_MAX = 3;

interface Pod {
  readonly name: string;
  readonly isReady: boolean;
  readonly container: string;
}

export interface InsideOptions {
  readonly kubectl: Kubectl;
  /** Flags of the command in the pod: `--acls`, `--secrets=hidden`. */
  readonly flags: readonly string[];
}

export function insideSteps(
  objects: readonly KubernetesObject[],
  { kubectl, flags }: InsideOptions,
): ReportStep[] {
  const pods = objects
    .flatMap(nodePod)
    .sort((a, b) => Number(b.isReady) - Number(a.isReady))
    .slice(0, PODS_MAX);
  if (pods.length === 0) return [];
  return [
    {
      section: "nodes",
      name: "node diagnostics",
      folder: "nodes/",
      source: `odradek report in a pod, of ${pods.map(({ name }) => name).join(", ")}`,
      limitMs: LIMIT_MS + (flags.includes("--heap") ? HEAP_MS : 0),
      async collect(save, signal, miss) {
        const problems: string[] = [];
        for (const pod of pods) {
          try {
            const archive = reportOf(pod, { kubectl, flags, signal });
            return await takeOver(archive, { save, miss });
          } catch (error) {
            signal.throwIfAborted();
            problems.push(`${pod.name}: ${error instanceof Error ? error.message : error}`);
          }
        }
        throw new Error(problems.join("; "));
      },
    },
  ];
}

/** Those that run; the ones that are not ready may still tell. */
function nodePod({ kind, metadata, spec, status }: KubernetesObject): Pod[] {
  const { phase, conditions = [] } = (status ?? {}) as PodStatus;
  if (kind !== "Pod" || phase !== "Running") return [];
  const { containers } = spec as { readonly containers: readonly { readonly name: string }[] };
  const container = containers.find(({ name }) => COMMANDS.has(name))?.name;
  if (container === undefined) return [];
  const isReady = conditions.some((one) => one.type === "Ready" && one.status === "True");
  return [{ name: metadata.name, container, isReady }];
}

interface Asking extends InsideOptions {
  readonly signal: AbortSignal;
}

function reportOf({ name, container }: Pod, asking: Asking): AsyncIterable<Uint8Array> {
  const { kubectl, flags, signal } = asking;
  const command = [...(COMMANDS.get(container) ?? []), "--out-dir=-", ...flags];
  return kubectl.read(["exec", name, `--container=${container}`, "--", ...command], signal);
}

async function takeOver(
  archive: AsyncIterable<Uint8Array>,
  { save, miss }: { readonly save: Save; readonly miss: Miss },
): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "odradek-report-"));
  try {
    const path = join(folder, "inside.zip");
    await writeFile(path, archive, { mode: 0o600 });
    const content = await openReport(path);
    const manifest = parsed<Manifest>(await content.text(MANIFEST));
    const files = manifest?.files ?? [];
    const sources = new Map(files.map(({ file, source }) => [file, source]));
    for (const name of content.names.filter((one) => one !== MANIFEST)) {
      await save(name, content.read(name), sources.get(name));
    }
    for (const { file, error } of files) if (error !== null) miss(file, error);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
