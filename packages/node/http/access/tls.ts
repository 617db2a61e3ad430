// HTTPS for a service: the TLS settings of its security listener, optionally with another keystore.

import type { Files } from "@odradek/base";
import type { HttpTls } from "@odradek/http";
import {
  type HttpListener,
  type NodeConfig,
  nodeTls,
  type ResolvedConfig,
} from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import { tlsFileSettings } from "../../metrics/tls_file.ts";
import { httpTls } from "../../security/http_tls.ts";

export interface ServiceTlsOptions {
  readonly node: NodeConfig;
  readonly listener: HttpListener;
  /** The current configuration, with dynamic values. */
  readonly config: () => ResolvedConfig;
  readonly files: Pick<Files, "readWhole" | "modifiedMs">;
  readonly logger: Logger;
}

/** Undefined: the service uses plain HTTP. Throws Fault "configuration". */
export async function serviceTls(options: ServiceTlsOptions): Promise<HttpTls | undefined> {
  const { node, listener, ...sources } = options;
  const { prefix, tlsFile, security } = listener;
  const shared = nodeTls(node).find((use) => use.listener === security.name);
  const live = { ...sources, listener: `${prefix}.listener` };
  if (tlsFile === undefined) {
    return shared && (await httpTls({ ...live, settings: shared.settings }));
  }
  const own = tlsFileSettings(tlsFile, `${prefix}.tls.file`);
  const { keyStore, allowsOtherName, allowsFewerHosts } = own;
  // The listener's truststore and client authentication still apply.
  const settings = (config: ResolvedConfig) =>
    shared ? { ...shared.settings(config), keyStore, allowsOtherName, allowsFewerHosts } : own;
  return await httpTls({ ...live, settings });
}
