// The places where a node's configuration is written: a properties file, the environment and the
// command line.

import type { ReferenceSources } from "@odradek/base/texts/references";
import type { ReferencedResource } from "@odradek/base/texts/resources";
import type { JaasFile } from "../security/jaas.ts";
import { merged } from "./merged.ts";
import { readEnvironment } from "./environment.ts";
import { parseProperties } from "./properties.ts";
import {
  isOfProvider,
  PROVIDERS,
  readReferences,
  type Referenced,
  referencedResources,
  withValues,
} from "./references.ts";
import { readOverrides, type Setting } from "./setting.ts";

export interface NodeConfigSources {
  /** The text of server.properties; absent: there is no file. */
  readonly properties?: string | undefined;
  /** The name of that file in messages. */
  readonly propertiesName?: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The file that `java.security.auth.login.config` names in KAFKA_OPTS. */
  readonly jaasFile?: JaasFile | undefined;
  /** Settings of the command line, each as `key=value`. */
  readonly overrides: readonly string[];
  /** What messages say of their origin. Default: `--override`. */
  readonly overridesName?: string;
  /** Whether this process runs in a container, where advertising localhost causes a warning. */
  readonly insideContainer?: boolean;
  /** What references in values stand for. {@link withReferenced} reads that. */
  readonly referenced?: Referenced;
}

/** The resources of Kubernetes to which the sources refer: read them for `withReferenced`. */
export function resourcesOf(sources: NodeConfigSources): ReferencedResource[] {
  return referencedResources(merged(inOrder(writtenSettings(sources))));
}

/**
 * The sources with what their references stand for. Call it once, before the configuration is read.
 * Throws Fault "configuration" for a reference that leads to nothing.
 */
export function withReferenced(
  sources: NodeConfigSources,
  places: ReferenceSources,
): NodeConfigSources {
  const settings = merged(inOrder(writtenSettings(sources)));
  return { ...sources, referenced: readReferences(settings, places) };
}

/** What the sources say about the providers of references, by key. */
export function providersOf(sources: NodeConfigSources): ReadonlyMap<string, string> {
  const settings = merged(inOrder(writtenSettings(sources)));
  return new Map(
    [...settings.values()]
      .filter(({ name }) => name === PROVIDERS || isOfProvider(name))
      .map(({ name, text }) => [name, text]),
  );
}

/** The settings of each source. */
export interface WrittenSettings {
  readonly file: readonly Setting[];
  readonly environment: readonly Setting[];
  readonly overrides: readonly Setting[];
}

/** The settings of all sources, with the values that references stand for. */
export function settingsOf(sources: NodeConfigSources): WrittenSettings {
  const written = writtenSettings(sources);
  const { referenced = new Map<string, string>() } = sources;
  const effective = merged(inOrder(written));
  // What is overridden has not been looked up, and its file need not be there.
  const read = (settings: readonly Setting[]): readonly Setting[] =>
    settings.map((one) => (effective.get(one.name) === one ? withValues(one, referenced) : one));
  const { file, environment, overrides } = written;
  return { file: read(file), environment: read(environment), overrides: read(overrides) };
}

/** In ascending order of precedence. */
export function inOrder({ file, environment, overrides }: WrittenSettings) {
  return [file, environment, overrides];
}

function writtenSettings(sources: NodeConfigSources): WrittenSettings {
  const name = sources.propertiesName ?? "server.properties";
  return {
    file: parseProperties(sources.properties ?? "", name).map((property) => ({
      ...property,
      origin: `${name} line ${property.line}`,
    })),
    environment: readEnvironment(sources.environment).settings,
    overrides: readOverrides(sources.overrides, sources.overridesName),
  };
}
