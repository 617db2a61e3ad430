// How a command reaches a cluster: as the client properties say, or without TLS and login.

import { type Files, systemClock } from "@odradek/base";
import { CONFIG_FILE_BYTES_MAX } from "@odradek/base/texts/size_limits.mjs";
import type { ClusterOptions } from "@odradek/client";
import { readFileUpTo } from "@odradek/log/disk/size_limit";
import { readClientSecurity } from "@odradek/metadata/configs/security/client_properties";
import { tcpTransport } from "@odradek/network/transport";
import type { Terminal } from "../terminal.ts";
import { readPropertiesText } from "./text_file.ts";

const FILES: Pick<Files, "readWhole"> = {
  readWhole: async (path, bytesMax = CONFIG_FILE_BYTES_MAX) => {
    try {
      return await readFileUpTo(path, bytesMax);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
      throw error;
    }
  },
};

/** Throws Fault "configuration", with the property, for what is wrong or cannot be honoured. */
export async function securityOf(
  properties: ReadonlyMap<string, string>,
  terminal: Pick<Terminal, "environment" | "remark">,
): Promise<Pick<ClusterOptions, "transport" | "sasl">> {
  const { environment } = terminal;
  const transport = tcpTransport();
  const readJaasFile = readPropertiesText;
  const { tls, sasl } = await readClientSecurity({ properties, environment, readJaasFile });
  const { credentialsOf } = await import("@odradek/network/security/sasl/client/configured");
  const login = sasl && { sasl: credentialsOf(sasl, { clock: systemClock, files: FILES }) };
  if (tls === undefined) return { transport, ...login };
  // Most commands need none of it.
  const { loadMaterial, tlsConnecting } = await import("@odradek/network/security/tls/mod");
  const material = { ...(await loadMaterial(tls, FILES)), checksHost: tls.checksHost };
  const { clientCertificateProblems } = await import(
    "@odradek/network/security/tls/validation/client_certificate"
  );
  for (const problem of clientCertificateProblems(material, systemClock.now())) {
    const effect = "Brokers that check client certificates will reject this keystore";
    terminal.remark(`${effect}: ${problem}`, "warning");
  }
  return { transport: { ...transport, ...tlsConnecting(transport, () => material) }, ...login };
}
