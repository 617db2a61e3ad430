// Reads how a link reaches its source. Only the node's static settings count, and none of its own
// TLS or SASL settings is inherited, so a source never sees the credentials of this cluster.

import { type Address, Fault } from "@odradek/base";
import { ALLOW_PLACEHOLDERS } from "@odradek/metadata/configs/credentials/checks";
import { parseAddress } from "@odradek/metadata/configs/node/endpoints";
import { readClientSecurity } from "@odradek/metadata/configs/security/client_properties";
import { type NodeRoute, nodeRoute } from "@odradek/network";
import type { MirrorContext } from "../context.ts";

export interface SourceRoute extends Pick<NodeRoute, "transport" | "sasl"> {
  readonly bootstrap: readonly Address[];
}

const ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";

/** Throws Fault "configuration". */
export async function readSourceRoute(context: MirrorContext, link: string): Promise<SourceRoute> {
  const { reactor, nodeId, logger } = context;
  const { config, loginSources } = reactor.broker.node;
  const links = config.value("odradek.mirror.links");
  if (!links.includes(link)) {
    const remedy = `add it to odradek.mirror.links (now "${links}"), and restart the broker`;
    throw new Fault("configuration", `Broker ${nodeId} has no source for link ${link}: ${remedy}`);
  }
  const prefix = `odradek.mirror.${link}.`;
  const own = [...config.settings.values()].filter(({ name }) => name.startsWith(prefix));
  const properties = new Map(own.map(({ name, text }) => [name.slice(prefix.length), text]));
  properties.set(ALLOW_PLACEHOLDERS, String(config.value(ALLOW_PLACEHOLDERS)));
  const bootstrap = (properties.get("bootstrap.servers") ?? "").split(",").map((text) => {
    const address = parseAddress(text.trim());
    if (address?.host) return address;
    const key = `${prefix}bootstrap.servers on broker ${nodeId}`;
    throw new Fault("configuration", `Invalid ${key}: expected a list of host:port`);
  });
  const { tls, sasl } = await readClientSecurity({
    properties,
    environment: { KAFKA_OPTS: `-D${ALLOWED_URLS}=${loginSources.allowedUrls.join(",")}` },
    // This environment names no JAAS file.
    readJaasFile: async () => "",
  });
  const { transport, clock, random, files, gss } = reactor.ports;
  const ports = { transport, clock, random, files, gss, logger, config: () => config };
  return { ...nodeRoute({ listener: link, tls: tls && (() => tls), sasl }, ports), bootstrap };
}
