// Mirroring. The address and credentials of a source are static, because a principal with
// AlterConfigs could otherwise send the credentials to another address.

import { boolean, type ConfigDefinition, list, string, table } from "../definition.ts";

export const MIRRORING = table({
  "odradek.mirror.links": list(
    [],
    {},
    "Names of mirroring links, each with client properties as odradek.mirror.NAME.PROPERTY.",
  ),
  "odradek.log.cleanup.enable": boolean(
    true,
    {},
    "If false, neither retention nor compaction removes records. For an old primary that " +
      "cannot reach the new one, until its failback.",
  ),
});

/** The properties of a source that are no broker keys. */
export const SOURCE_CLIENT_KEYS: Readonly<Record<string, ConfigDefinition>> = table({
  "bootstrap.servers": string(null, {}, "Addresses of the source cluster."),
  "security.protocol": string(null, {}, "Security protocol of the source's listener."),
  "sasl.mechanism": string(null, {}, "SASL mechanism for the source."),
});

const SOURCE_KEY = /^odradek\.mirror\.[^.]+\.((?:bootstrap|security|sasl|ssl)\..+)$/;

/** The definition of `odradek.mirror.<link>.<client property>`; undefined for any other key. */
export function sourceDefinition(
  name: string,
  brokerKeys: ReadonlyMap<string, ConfigDefinition>,
): ConfigDefinition | undefined {
  const property = SOURCE_KEY.exec(name)?.[1];
  if (property === undefined) return undefined;
  const definition = SOURCE_CLIENT_KEYS[property] ?? brokerKeys.get(property);
  return definition && { ...definition, scope: "read-only" };
}
