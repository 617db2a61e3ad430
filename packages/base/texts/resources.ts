// References to secrets and config maps of Kubernetes (Strimzi's config provider):
//   config.providers=secrets
//   config.providers.secrets.class=io.strimzi.kafka.KubernetesSecretConfigProvider
//   ssl.truststore.certificates=${secrets:namespace/name:*.crt}
// The resources are read before values are looked up, since that takes a request to the API server.

const PACKAGE = "io.strimzi.kafka.";

/** By the class of a provider. */
export const RESOURCE_KINDS: ReadonlyMap<string, ReferencedResource["kind"]> = new Map([
  [`${PACKAGE}KubernetesSecretConfigProvider`, "secrets"],
  [`${PACKAGE}KubernetesConfigMapConfigProvider`, "configmaps"],
]);

/** A name, perhaps after a namespace. */
const PATH = /^([a-z0-9][a-z0-9-]*\/)?[a-z0-9][a-z0-9.-]*$/;

export interface ReferencedResource {
  readonly kind: "secrets" | "configmaps";
  /** `namespace/name`, or a name in the namespace of this process. */
  readonly path: string;
}

/** The values of a resource by key; undefined for a value that is not text. */
type ResourceValues = ReadonlyMap<string, string | undefined>;

/** The values of a resource, or why they are not known. */
export type ResourceContent = { readonly data: ResourceValues } | { readonly problem: string };

export type ReadResource = (resource: ReferencedResource) => ResourceContent;

/** A text, or the reason why there is none, which is meant to follow the reference. */
export type ReferencedValue = { readonly value: string } | { readonly problem: string };

export type Provider = (path: string, key: string) => ReferencedValue;

/**
 * The provider of a kind. In its keys `*` stands for any text: the values of all keys that fit are
 * joined, in the order of the keys. That is how several authorities are trusted.
 */
export function resourceProvider(
  kind: ReferencedResource["kind"],
  read: ReadResource | undefined,
): Provider {
  return (path, key) => {
    if (!PATH.test(path)) {
      return { problem: `it names no resource; write \${provider:namespace/name:key}` };
    }
    if (read === undefined) return { problem: "only a node or a client asks Kubernetes for it" };
    const held = read({ kind, path });
    if ("problem" in held) return held;
    const fits = fitting(key);
    const found = [...held.data].filter(([name]) => fits(name));
    if (found.length === 0) {
      const names = [...held.data.keys()].sort().join(", ") || "none";
      return { problem: `there is no such key in it; its keys are ${names}` };
    }
    const [binary] = found.find(([, value]) => value === undefined) ?? [];
    if (binary !== undefined) {
      return { problem: `its key ${binary} is not text; store it as UTF-8, or mount it as a file` };
    }
    const sorted = found.sort(([one], [other]) => (one < other ? -1 : 1));
    return { value: sorted.map(([, value]) => value).join("\n") };
  };
}

function fitting(key: string): (name: string) => boolean {
  const [first = "", ...rest] = key.split("*");
  const last = rest.at(-1);
  if (last === undefined) return (name) => name === key;
  const between = rest.slice(0, -1);
  return (name) => {
    if (!name.startsWith(first) || name.length < first.length + last.length) return false;
    let at = first.length;
    for (const part of between) {
      const found = name.indexOf(part, at);
      if (found < 0) return false;
      at = found + part.length;
    }
    return name.endsWith(last) && name.length - last.length >= at;
  };
}
