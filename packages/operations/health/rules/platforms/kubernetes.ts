// Rules about pods and resources of Kubernetes.

import type { Kubernetes, ToldPod } from "../../../diagnosis/facts/kubernetes.ts";
import type { FindingFields } from "../../finding.ts";
import type { Rule } from "../../rule.ts";

export const pods: Rule = ({ kubernetes, manifest: { createdMs } }) =>
  kubernetes.pods.flatMap((pod): FindingFields[] => {
    const { name, phase, isReady, sinceMs, problems, restarts, lastEnd, lastWords } = pod;
    const common = {
      subject: `pod ${name}`,
      files: [`reports/pods/${name}.yaml`, "reports/events/events.txt", "reports/logs/"],
    };
    const words = lastWords === undefined ? "" : `: ${lastWords}`;
    const end =
      lastEnd === undefined ? "" : `${lastEnd.reason}, exit status ${lastEnd.exitCode}${words}`;
    if (!isReady && phase !== "Succeeded") {
      const lacks = lackOf(pod, kubernetes, createdMs);
      const ended = end === "" ? [] : [`its last run exited: ${end}`];
      const why = [...problems, ...lacks, ...ended].join("; ");
      const message = why === "" && lastWords !== undefined ? `its log ends with${words}` : why;
      return [
        {
          ...common,
          severity: "error",
          message: `not ready (${phase})${message === "" ? "" : `: ${message}`}`,
          sinceMs,
          remedy: remedyOf(why),
        },
      ];
    }
    if (lastEnd === undefined || createdMs - lastEnd.atMs > DAY_MS) return [];
    const message = `it was restarted ${restarts === 1 ? "once" : `${restarts} times`}: ${end}`;
    return [
      { ...common, severity: "warning", message, sinceMs: lastEnd.atMs, remedy: remedyOf(end) },
    ];
  });

const DAY_MS = 24 * 3600 * 1000;
const RECENT_MS = 10 * 60 * 1000;
const LACKS = /^(FailedMount|FailedAttachVolume|ProvisioningFailed)$/;

/** Returns the newest event that says which volume or secret a pod waits for. */
function lackOf(
  { name, phase, sinceMs }: ToldPod,
  { warnings }: Kubernetes,
  createdMs: number,
): string[] {
  if (phase !== "Pending") return [];
  const newest = warnings
    .filter(
      ({ reason, lastMs }) => LACKS.test(reason) && lastMs >= (sinceMs ?? createdMs - RECENT_MS),
    )
    .filter(({ object }) => {
      const isClaim = object.startsWith("PersistentVolumeClaim ") && object.endsWith(`-${name}`);
      return isClaim || object === `Pod ${name}`;
    })
    .toSorted((a, b) => a.lastMs - b.lastMs)
    .at(-1);
  return newest === undefined ? [] : [newest.message];
}

const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/OOMKilled/, "raise its memory limit (resources.limits.memory)"],
  [/ImagePull|ErrImage/, "check the image name and the registry credentials"],
  [/(secret|configmap)s? "[^"]*" not found/i, "create it, or correct its name"],
  // Pods that wait for their volumes are called unschedulable, too.
  [
    /persistentvolumeclaim|volume/i,
    "check that its PersistentVolumeClaims are bound and their StorageClass exists: kubectl " +
      "get pvc,storageclass",
  ],
  [
    /Insufficient|didn't match|untolerated|Unschedulable/i,
    "check which Kubernetes nodes have free capacity",
  ],
];

function remedyOf(why: string): string {
  const known = REMEDIES.find(([pattern]) => pattern.test(why));
  return known?.[1] ?? "see its log for the cause; the log of its previous run ends in .log.0";
}

/** Conditions that operators set. */
export const resources: Rule = ({ kubernetes }) =>
  kubernetes.resources.map(({ name, problem, sinceMs }) => ({
    severity: "error",
    subject: name,
    message: problem,
    sinceMs,
    remedy: "see the operator's log for details",
    files: ["reports/logs/", "reports/events/events.txt"],
  }));
