// How a node connects to others of its cluster, made from what its configuration says. Certificates
// that change are used by the next connection.

import { addressText, type Transport } from "@odradek/base";
import { RareLines } from "../bounds/rare_lines.ts";
import { type ConfiguredCredentials, credentialsOf } from "../security/sasl/client/configured.ts";
import { saslLogin } from "../security/sasl/client/credentials.ts";
import { type GssapiSettings, gssapiLogin } from "../security/sasl/client/gssapi.ts";
import type { NodeRoute } from "./dial.ts";
import type { ConnectingSettings, RoutePorts } from "./tls_to_nodes.ts";

export type { ConnectingSettings, RoutePorts } from "./tls_to_nodes.ts";

export interface RouteSettings<Config extends object> {
  /** The name of the listener that is connected to. */
  readonly listener: string;
  /** Undefined: there is no TLS. */
  readonly tls: ((config: Config) => ConnectingSettings) | undefined;
  /** Undefined: no SASL. */
  readonly sasl: ConfiguredCredentials | GssapiSettings | undefined;
}

export function nodeRoute<Config extends object>(
  { listener, tls, sasl }: RouteSettings<Config>,
  ports: RoutePorts<Config>,
): NodeRoute {
  const { transport, random, clock, logger } = ports;
  const lines = new RareLines(clock, logger);
  const warn = (text: string): void => lines.write("kdc", { level: "warn", fields: {}, text });
  return {
    transport: tls === undefined ? transport : byTls(() => tlsRoute(listener, tls, ports)),
    sasl:
      sasl?.mechanism === "GSSAPI"
        ? gssapiLogin(sasl, { ...ports, warn })
        : sasl && saslLogin(credentialsOf(sasl, ports), random),
    reportUnsupported: ({ api, message }) =>
      lines.write(api, { level: "warn", fields: { api }, text: message }),
    reportWrongNode: ({ address, message }) => {
      ports.counters?.reachedWrongNode();
      const fields = { address: addressText(address) };
      lines.write(fields.address, { level: "warn", fields, text: message });
    },
  };
}

/** Loads what speaks TLS when it is first needed: most nodes never do. */
function byTls(load: () => Promise<Pick<Transport, "connect">>): Pick<Transport, "connect"> {
  let loading: Promise<Pick<Transport, "connect">> | undefined;
  return {
    async connect(address, signal) {
      const transport = await (loading ??= load());
      return await transport.connect(address, signal);
    },
  };
}

async function tlsRoute<Config extends object>(
  listener: string,
  settings: (config: Config) => ConnectingSettings,
  ports: RoutePorts<Config>,
): Promise<Pick<Transport, "connect">> {
  const { tlsToNodes } = await import("./tls_to_nodes.ts");
  return tlsToNodes(listener, settings, ports);
}
