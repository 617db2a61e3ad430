// `connect` makes a cluster with the real network, clock and random numbers. Simulations construct
// their `Cluster` themselves.

import { systemClock, systemRandom } from "@odradek/base";
import { tcpTransport } from "@odradek/network/transport";
import { parseAddresses } from "./addresses.ts";
import { Cluster } from "./cluster.ts";
import type { ClusterSettings } from "./cluster/connections.ts";
import { checkOptions } from "./options/check_options.ts";
import { CONNECT_NAMES } from "./options/cluster_options.ts";
import type { Warning } from "./warning.ts";

/**
 * Creates a cluster client from bootstrap servers: `host:port,…`, or an array. It connects on the
 * first request. Throws Fault "configuration" for a malformed address or an invalid option.
 */
export function connect(
  bootstrap: string | readonly string[],
  settings: ClusterSettings = {},
): Cluster {
  checkOptions(settings, CONNECT_NAMES);
  return new Cluster({
    ...settings,
    onWarning: settings.onWarning ?? emitWarning,
    bootstrap: parseAddresses(bootstrap),
    transport: tcpTransport(),
    clock: systemClock,
    random: systemRandom,
  });
}

/** Node prints warnings on standard error, unless it runs with `--no-warnings`. */
function emitWarning({ code, message }: Warning): void {
  process.emitWarning(message, { type: "OdradekWarning", code });
}
