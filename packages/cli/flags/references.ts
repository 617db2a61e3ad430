// References to files, variables and secrets in the configurations of nodes and clients.

import { Fault } from "@odradek/base";
import { javaPattern } from "@odradek/base/patterns/java/java_pattern";
import {
  type ReferenceSources,
  type ReadReferenced,
  type Reference,
  referenceReader,
  resourcesIn,
  shownReference,
  VALUE_LENGTH_MAX,
  withoutReferences,
} from "@odradek/base/texts/references";
import type { ReferencedValue, ReferencedResource } from "@odradek/base/texts/resources";
import {
  brokerDefinition,
  type LookUp,
  type NodeConfigSources,
  providersOf,
  resourcesOf,
  withReferenced,
} from "@odradek/metadata/configs/mod";
import { readProperties } from "./text_file.ts";

/** Plain JavaScript that is not compiled: found by the package, wherever this file lies. */
const LAUNCHERS: string = "#launcher/referenced_file.mjs";

type Environment = Readonly<Record<string, string | undefined>>;

/** The sources with what their references stand for. Throws Fault "configuration". */
export async function withReferencedFiles(
  sources: NodeConfigSources,
  environment: NodeConfigSources["environment"] = sources.environment,
): Promise<NodeConfigSources> {
  return withReferenced(sources, await placesOf(resourcesOf(sources), environment));
}

/** Looks up references that are set while the node runs, with the providers of its sources. */
export function lookUpFor(sources: NodeConfigSources): LookUp {
  const providers = providersOf(sources);
  const { environment } = sources;
  return async (texts) => {
    const wanted = texts.flatMap((text) => resourcesIn(text, providers));
    const find = referenceReader(providers, await placesOf(wanted, environment), javaPattern);
    return new Map(texts.map((text) => [text, textOf(text, find)]));
  };
}

function textOf(text: string, find: (reference: Reference) => ReferencedValue): ReferencedValue {
  let problem: string | undefined;
  const value = withoutReferences(text, (reference) => {
    const found = find(reference);
    if ("value" in found) return found.value;
    problem ??= `${shownReference(reference)}: ${found.problem}`;
    return "";
  });
  if (problem !== undefined) return { problem };
  return value.length > VALUE_LENGTH_MAX
    ? { problem: "the expanded value is too long" }
    : { value };
}

/**
 * The properties file of a node, without values that are secret: a tool that only asks about the
 * node need not be able to read them. Throws as `readClientProperties`.
 */
export async function readNodeProperties(
  path: string,
  environment: Environment,
): Promise<Map<string, string>> {
  const properties = await readProperties(path);
  for (const name of properties.keys()) {
    if (brokerDefinition(name)?.sensitive === true) properties.delete(name);
  }
  return await resolveReferences(properties, { path, environment });
}

/**
 * A properties file of a client, with what its references stand for. Throws Fault "configuration"
 * if the file cannot be read, or if a reference leads to nothing.
 */
export async function readClientProperties(
  path: string,
  environment: Environment,
): Promise<Map<string, string>> {
  return await resolveReferences(await readProperties(path), { path, environment });
}

/** Changes `properties` in place. `path` names their file in errors. */
export async function resolveReferences(
  properties: Map<string, string>,
  { path, environment }: { readonly path: string; readonly environment: Environment },
): Promise<Map<string, string>> {
  const wanted = [...properties.values()].flatMap((value) => resourcesIn(value, properties));
  const find = referenceReader(properties, await placesOf(wanted, environment), javaPattern);
  for (const [name, text] of properties) {
    const value = withoutReferences(text, (reference) => {
      const found = find(reference);
      if ("value" in found) return found.value;
      const what = `${name} ("${path}"): ${shownReference(reference)}: ${found.problem}`;
      throw new Fault("configuration", `Cannot use ${what}`);
    });
    properties.set(name, value);
  }
  return properties;
}

/** Where references lead. `wanted`: without any, Kubernetes is not asked. */
async function placesOf(
  wanted: readonly ReferencedResource[],
  environment: Environment,
): Promise<ReferenceSources> {
  const read = await fileReader();
  if (wanted.length === 0) return { environment, read };
  const { readResources } = await import("./kubernetes.ts");
  return { environment, read, readResource: await readResources(wanted, environment) };
}

async function fileReader(): Promise<ReadReferenced> {
  const launcher = (await import(LAUNCHERS)) as { readonly readReferencedFile: ReadReferenced };
  return launcher.readReferencedFile;
}
