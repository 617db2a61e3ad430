// TLS for HTTP with the certificates and the client authentication of a listener.

import type { Files } from "@odradek/base";
import type { HttpTls } from "@odradek/http/server/connections";
import { type NodeConfig, readListenerTls } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import { httpTls } from "../security/http_tls.ts";

export interface ListenerTlsParts {
  readonly listener: { readonly name: string; readonly securityProtocol: string };
  readonly files: Pick<Files, "readWhole" | "modifiedMs">;
  readonly logger: Logger;
}

/** Undefined: the listener has no TLS. Throws Fault "configuration". */
export async function tlsOfListener(
  { config }: Pick<NodeConfig, "config">,
  { listener, files, logger }: ListenerTlsParts,
): Promise<HttpTls | undefined> {
  const read = readListenerTls(config, listener);
  if (read === undefined) return undefined;
  const name = "odradek.state.listener";
  const sources = { ...read, config: () => config, files };
  return await httpTls({ ...sources, listener: name, logger });
}
