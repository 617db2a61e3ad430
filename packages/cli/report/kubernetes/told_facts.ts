// What findings need of Kubernetes: pods that are not ready, resources whose operator complains,
// certificates with their end. Pure but for reading certificates.

import { X509Certificate } from "node:crypto";
import type {
  Kubernetes,
  ToldCertificate,
  ToldPod,
  ToldResource,
  ToldWarning,
} from "@odradek/operations/diagnosis/facts/kubernetes";
import type { KubernetesObject } from "./kubectl.ts";
import { type KubernetesEvent, timeOf } from "./objects.ts";

export function factsOf(
  objects: readonly KubernetesObject[],
  events: readonly KubernetesEvent[],
): Kubernetes {
  const ofKind = (kind: string) => objects.filter((one) => one.kind === kind);
  return {
    pods: ofKind("Pod").map(podFacts),
    resources: objects.flatMap(resourceFacts),
    warnings: events.filter(({ type }) => type === "Warning").map(warningOf),
    certificates: ofKind("Secret").flatMap(certificatesOf),
  };
}

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
  readonly lastTransitionTime?: string;
}

interface ContainerStatus {
  readonly restartCount?: number;
  readonly state?: { readonly waiting?: { readonly reason?: string; readonly message?: string } };
  readonly lastState?: {
    readonly terminated?: {
      readonly reason?: string;
      readonly exitCode: number;
      readonly finishedAt: string;
    };
  };
}

export interface PodStatus {
  readonly phase?: string;
  readonly conditions?: readonly Condition[];
  readonly containerStatuses?: readonly ContainerStatus[];
  readonly initContainerStatuses?: readonly ContainerStatus[];
}

function podFacts({ metadata, status }: KubernetesObject): ToldPod {
  const { phase = "Unknown", conditions = [], ...all } = (status ?? {}) as PodStatus;
  const containers = [...(all.initContainerStatuses ?? []), ...(all.containerStatuses ?? [])];
  const ready = conditions.find(({ type }) => type === "Ready");
  const unscheduled = conditions.filter(
    (one) => one.type === "PodScheduled" && one.status !== "True",
  );
  const problems = [
    ...unscheduled.map(({ reason = "", message = "" }) => `${reason}: ${message}`),
    ...containers.flatMap(({ state }) => {
      const { reason, message } = state?.waiting ?? {};
      if (reason === undefined || reason === "ContainerCreating") return [];
      return message === undefined ? reason : `${reason}: ${message}`;
    }),
  ];
  const ends = containers.flatMap(({ lastState }) => lastState?.terminated ?? []);
  const last = ends.toSorted((a, b) => (a.finishedAt < b.finishedAt ? 1 : -1))[0];
  return {
    name: metadata.name,
    phase,
    isReady: ready?.status === "True",
    sinceMs: timeMs(ready?.lastTransitionTime),
    problems,
    restarts: Math.max(0, ...containers.map(({ restartCount = 0 }) => restartCount)),
    ...(last === undefined
      ? {}
      : {
          lastEnd: {
            reason: last.reason ?? "Error",
            exitCode: last.exitCode,
            atMs: Date.parse(last.finishedAt),
          },
        }),
  };
}

function timeMs(text: string | undefined): number | null {
  return text === undefined ? null : Date.parse(text);
}

/** Strimzi sets `Ready` to False, or adds warnings. */
function resourceFacts({ kind, metadata, status, ...rest }: KubernetesObject): ToldResource[] {
  if (!/strimzi\.io/.test(String(rest["apiVersion"]))) return [];
  const { conditions = [] } = (status ?? {}) as { readonly conditions?: readonly Condition[] };
  return conditions
    .filter(({ type, status: is }) => (type === "Ready" ? is !== "True" : type === "Warning"))
    .map(({ reason = "not ready", message = "", lastTransitionTime }) => ({
      name: `${kind} ${metadata.name}`,
      problem: message === "" ? reason : `${reason}: ${message}`,
      sinceMs: timeMs(lastTransitionTime),
    }));
}

function warningOf(event: KubernetesEvent): ToldWarning {
  const { involvedObject, reason = "", message = "", count = 1 } = event;
  const object = `${involvedObject?.kind} ${involvedObject?.name}`;
  return { object, reason, message, count, lastMs: Date.parse(timeOf(event)) };
}

const CERTIFICATES = /-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g;

/** Certificates are public, also those that lie among secrets. */
function certificatesOf({ metadata, data }: KubernetesObject): ToldCertificate[] {
  return Object.values((data ?? {}) as Record<string, string>).flatMap((value) => {
    const text = Buffer.from(value, "base64").toString("latin1");
    return [...text.matchAll(CERTIFICATES)].flatMap(([pem]): ToldCertificate[] => {
      try {
        const { subject, validToDate } = new X509Certificate(pem);
        const name = subject.replaceAll("\n", ", ");
        return [{ secret: metadata.name, subject: name, notAfterMs: validToDate.getTime() }];
      } catch {
        // It only looked like one.
        return [];
      }
    });
  });
}
