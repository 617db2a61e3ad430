// References to secrets and config maps of Kubernetes (Strimzi's config provider):
//   config.providers=secrets
//   config.providers.secrets.class=io.strimzi.kafka.KubernetesSecretConfigProvider
//   ssl.truststore.certificates=${secrets:namespace/name:*.crt}
// The resources are read before values are looked up, since that takes a request to the API server.

const PACKAGE = "io.strimzi.kafka.";

/**
 * By the class of a provider.
 * @type {ReadonlyMap<string, "secrets" | "configmaps">}
 */
export const RESOURCE_KINDS = new Map([
  [`${PACKAGE}KubernetesSecretConfigProvider`, "secrets"],
  [`${PACKAGE}KubernetesConfigMapConfigProvider`, "configmaps"],
]);

/** A name, perhaps after a namespace. */
const PATH = /^([a-z0-9][a-z0-9-]*\/)?[a-z0-9][a-z0-9.-]*$/;

/**
 * @typedef {object} Resource
 * @property {"secrets" | "configmaps"} kind
 * @property {string} path `namespace/name`, or a name in the namespace of this process
 *
 * The values of a resource by key; undefined for a value that is not text.
 * @typedef {ReadonlyMap<string, string | undefined>} Values
 *
 * The values of a resource, or why they are not known.
 * @typedef {{ readonly data: Values } | { readonly problem: string }} Held
 *
 * @typedef {(resource: Resource) => Held} ReadResource
 */

/**
 * The provider of a kind. In its keys `*` stands for any text: the values of all keys that fit are
 * joined, in the order of the keys. That is how several authorities are trusted.
 * @param {Resource["kind"]} kind
 * @param {ReadResource | undefined} read
 * @returns {import("./references.mjs").Provider}
 */
export function resourceProvider(kind, read) {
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

/** @param {string} key */
function fitting(key) {
  const [first = "", ...rest] = key.split("*");
  const last = rest.at(-1);
  if (last === undefined) return (/** @type {string} */ name) => name === key;
  const between = rest.slice(0, -1);
  return (/** @type {string} */ name) => {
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
