// What Kubernetes knows of a cluster of Strimzi or of our chart, in the sections and files that
// users of Strimzi's own report know: resources, events, and the logs of pods.

import { stringify } from "yaml";
import { Failure } from "../../failure.ts";
import type { ReportStep } from "@odradek/operations/diagnosis/collect/step";
import { KUBERNETES_FACTS } from "@odradek/operations/diagnosis/facts/kubernetes";
import { document } from "@odradek/operations/diagnosis/collect/lines";
import type { SecretsShown } from "@odradek/operations/diagnosis/facts/manifest";
import { insideSteps } from "./inside.ts";
import { type Got, Kubectl, type KubernetesObject } from "./kubectl.ts";
import { eventsText, folderOf, type KubernetesEvent, withoutSecrets } from "./objects.ts";
import { factsOf } from "./told_facts.ts";

/** The layout of kubectl, whose parser reads an unquoted `yes` or `on` as a boolean. */
const YAML = { compat: "yaml-1.1", indentSeq: false, lineWidth: 0, aliasDuplicateObjects: false };

export interface KubernetesNames {
  readonly namespace: string;
  readonly cluster: string;
  readonly bridge?: string | undefined;
  readonly connect?: string | undefined;
  readonly mm2?: string | undefined;
}

const KINDS = [
  "deployments",
  "statefulsets",
  "replicasets",
  "configmaps",
  "secrets",
  "services",
  "poddisruptionbudgets",
  "roles",
  "rolebindings",
  "networkpolicies",
  "pods",
  "persistentvolumeclaims",
  "ingresses",
];
const LIMIT_MS = 20_000;
const LOG_LIMIT_MS = 30_000;
const NAME = /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/;

export interface KubernetesOptions {
  readonly secrets: SecretsShown;
  /** Further flags for the report of each node, such as `--acls`. */
  readonly flags: readonly string[];
  /** In which kubectl is found, and its configuration. */
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** Throws Failure for a namespace or a cluster that is not there. */
export async function kubernetesSteps(
  names: KubernetesNames | undefined,
  { secrets, flags, environment }: KubernetesOptions,
): Promise<ReportStep[]> {
  if (names === undefined) return [];
  const { namespace, cluster } = names;
  const components = [cluster, names.bridge, names.connect, names.mm2].filter(
    (one) => one !== undefined,
  );
  for (const name of [namespace, ...components]) {
    if (!NAME.test(name)) throw new Failure(`"${name}" is not a valid Kubernetes name`);
  }
  const kubectl = await Kubectl.find(namespace, environment);
  const kinds = KINDS.filter((kind) => kind !== "secrets" || secrets !== "off").join(",");
  const { own, others, definitions, events } = await found(kubectl, { components, kinds });
  if (own.items.length === 0 && own.error === undefined) {
    const what = `There is no cluster ${cluster} in namespace ${namespace}`;
    throw new Failure(`${what}: specify the name of its Kafka resource or Helm release`);
  }
  const all = [...own.items, ...others.items];
  const objects = [
    ...new Map(all.map((one) => [`${one.kind} ${one.metadata.name}`, one])).values(),
  ];
  const used = new Set(objects.map(folderOf));
  const definitionsUsed = definitions.items.filter(({ metadata: { name } }) =>
    used.has(name.replace(/\..*/, "")),
  );
  const failed = [own, others, definitions, events].flatMap(({ error }) => error ?? []);
  return [
    ...[...definitionsUsed, ...objects].map((one) => resourceStep(one, secrets)),
    ...eventSteps(objects, events.items as readonly KubernetesEvent[]),
    ...objects.filter(({ kind }) => kind === "Pod").map((pod) => logStep(pod, kubectl)),
    ...insideSteps(objects, { kubectl, flags: [`--secrets=${secrets}`, ...flags] }),
    ...[...new Set(failed)].map((error) => failedStep(error)),
  ];
}

/** With which an operator comes, in the namespace. */
const OF_OPERATORS = "deployments,replicasets,pods,configmaps";

interface Asked {
  readonly components: readonly string[];
  readonly kinds: string;
}

/** Definitions are those of Strimzi's own kinds of resources. */
async function found(kubectl: Kubectl, { components, kinds }: Asked) {
  const signal = AbortSignal.timeout(LIMIT_MS);
  const get = (...what: string[]): Promise<Got> => kubectl.get(what, signal);
  const names = components.join(",");
  const custom = get("customresourcedefinitions", "--selector=app=strimzi");
  const resources = custom.then(({ items }) =>
    items.length === 0
      ? { items: [], error: undefined }
      : get(items.map(({ metadata }) => metadata.name).join(",")),
  );
  const [ofStrimzi, ofChart, ...rest] = await Promise.all([
    get(kinds, `--selector=strimzi.io/cluster in (${names})`),
    get(kinds, `--selector=app.kubernetes.io/instance in (${names})`),
    get(OF_OPERATORS, "--selector=strimzi.io/kind=cluster-operator"),
    get(OF_OPERATORS, "--selector=app in (strimzi,strimzi-drain-cleaner)"),
    get("clusterroles,clusterrolebindings", "--selector=app=strimzi"),
    resources,
  ]);
  return {
    own: joined([ofStrimzi, ofChart]),
    others: joined(rest),
    definitions: await custom,
    events: await get("events"),
  };
}

function joined(all: readonly Got[]): Got {
  const errors = new Set(all.flatMap(({ error }) => error ?? []));
  return {
    items: all.flatMap(({ items }) => items),
    error: errors.size === 0 ? undefined : [...errors].join("; "),
  };
}

const common = { source: "kubectl", limitMs: LIMIT_MS };

function resourceStep(object: KubernetesObject, secrets: SecretsShown): ReportStep {
  const folder = folderOf(object);
  const { name } = object.metadata;
  const shown = secrets === "all" ? object : withoutSecrets(object);
  return {
    ...common,
    section: folder,
    name: `${object.kind.toLowerCase()}/${name}`,
    folder: `reports/${folder}/`,
    collect: (save) => save(`reports/${folder}/${name}.yaml`, stringify(shown, YAML)),
  };
}

function eventSteps(
  objects: readonly KubernetesObject[],
  events: readonly KubernetesEvent[],
): ReportStep[] {
  return [
    {
      ...common,
      section: "events",
      name: `${events.length} events`,
      folder: "reports/events/",
      async collect(save) {
        await save("reports/events/events.txt", eventsText(events));
        await save(KUBERNETES_FACTS, document(factsOf(objects, events)));
      },
    },
  ];
}

interface PodSpec {
  readonly containers: readonly { readonly name: string }[];
}

/** Reads the log of each container and of its run before, and the settings of a Kafka node. */
function logStep(
  { metadata: { name: pod }, spec }: KubernetesObject,
  kubectl: Kubectl,
): ReportStep {
  const containers = (spec as PodSpec).containers.map(({ name }) => name);
  return {
    ...common,
    section: "logs",
    name: pod,
    folder: `reports/logs/${pod}`,
    limitMs: LOG_LIMIT_MS,
    async collect(save, signal) {
      for (const container of containers) {
        const file = `reports/logs/${pod}${containers.length === 1 ? "" : `-${container}`}.log`;
        const logs = ["logs", pod, `--container=${container}`];
        await save(file, kubectl.read(logs, signal));
        const before = await firstOf(kubectl.read([...logs, "--previous"], signal));
        if (before !== undefined) await save(`${file}.0`, before);
      }
      if (!containers.includes("kafka")) return;
      const read = ["exec", pod, "--container=kafka", "--", "cat", "/tmp/strimzi.properties"];
      const settings = await firstOf(kubectl.read(read, signal));
      if (settings !== undefined) await save(`reports/configs/${pod}.cfg`, settings);
    },
  };
}

/** Undefined: there is none, as of a container that was never restarted. */
async function firstOf(
  pieces: AsyncGenerator<Uint8Array>,
): Promise<AsyncIterable<Uint8Array> | undefined> {
  const first = await pieces.next().catch(() => undefined);
  if (first === undefined || first.done === true) return undefined;
  return (async function* () {
    yield first.value;
    yield* pieces;
  })();
}

function failedStep(error: string): ReportStep {
  return {
    ...common,
    section: "kubernetes",
    name: "resources",
    folder: "reports/",
    collect: () => Promise.reject(new Error(error)),
  };
}
