// The ports through which a node uses the outside world. Only its reactors have the one for jobs.

import {
  type Clock,
  type Files,
  type Random,
  systemClock,
  systemRandom,
  type Transport,
} from "@odradek/base";
import type { LoadGss } from "@odradek/base/gss";
import { diskFiles } from "@odradek/log/disk/files";
import { systemGss } from "@odradek/native/gss/system";
import type { Lookup } from "@odradek/metadata/configs/mod";
import { lookupAddress, tcpTransport } from "@odradek/network";

export interface NodePorts {
  readonly clock: Clock;
  readonly random: Random;
  /** Absent: GSSAPI is not available. */
  readonly gss?: LoadGss | undefined;
  readonly files: Files;
  readonly transport: Transport;
  /** Resolves host names in `max.connections.per.ip.overrides`. Absent: they match no address. */
  readonly lookup?: Lookup;
}

/** The ports of this machine. */
export function systemPorts(): NodePorts {
  return {
    clock: systemClock,
    random: systemRandom,
    files: diskFiles({ clock: systemClock }),
    transport: tcpTransport(),
    lookup: lookupAddress,
    gss: systemGss,
  };
}
