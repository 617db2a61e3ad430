// How a command reaches a cluster: as the client properties say, or without TLS and login.

import { type Files, systemClock, systemRandom } from "@odradek/base";
import { CONFIG_FILE_BYTES_MAX } from "@odradek/base/texts/size_limits";
import type { ClusterOptions } from "@odradek/client";
import { readFileUpTo } from "@odradek/log/disk/size_limit";
import { systemGss, useKerberosConfig } from "@odradek/native/gss/system";
import { readClientSecurity } from "@odradek/metadata/configs/security/client_properties";
import type { SaslIdentity } from "@odradek/metadata/configs/security/identity";
import { kerberosConfigPath } from "@odradek/metadata/configs/sources/java_properties";
import { tcpTransport } from "@odradek/network/transport";
import type { Terminal } from "../terminal.ts";
import { readText } from "./text_file.ts";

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
): Promise<Pick<ClusterOptions, "transport" | "sasl" | "login">> {
  const { environment } = terminal;
  const transport = tcpTransport();
  const readJaasFile = readText;
  const { tls, sasl } = await readClientSecurity({ properties, environment, readJaasFile });
  const login = sasl && (await loginOf(sasl, terminal));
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

async function loginOf(
  identity: SaslIdentity,
  terminal: Pick<Terminal, "environment" | "remark">,
): Promise<Pick<ClusterOptions, "sasl" | "login">> {
  const ports = { clock: systemClock, random: systemRandom, files: FILES, gss: systemGss };
  if (identity.mechanism !== "GSSAPI") {
    const { credentialsOf } = await import("@odradek/network/security/sasl/client/configured");
    return { sasl: credentialsOf(identity, ports) };
  }
  useKerberosConfig(kerberosConfigPath(terminal.environment));
  const { gssapiLogin } = await import("@odradek/network/security/sasl/client/gssapi");
  const warn = (message: string): void => terminal.remark(message, "warning");
  return { login: gssapiLogin(identity, { ...ports, warn }) };
}
