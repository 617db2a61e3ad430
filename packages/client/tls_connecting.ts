// Connects by TLS with the certificates that a program gives.

import { Fault, reason, type Transport } from "@odradek/base";
import { decodeLossily } from "@odradek/base/texts/decode";
import {
  readStore,
  readTrustStore,
  type Store,
  tlsConnecting,
  UnusableStore,
} from "@odradek/network/security/tls/mod";
import type { ClientTls, TlsContent } from "./tls_settings.ts";

const PROTOCOLS = ["TLSv1.2", "TLSv1.3"];

/** Connects as `transport`, by TLS. Throws Fault "configuration" for what cannot be used. */
export function tlsTransport(
  transport: Pick<Transport, "connect">,
  tls: ClientTls,
): Pick<Transport, "connect"> {
  const { ca, cert, key, passphrase, verifyHostname } = tls;
  const own = cert === undefined ? undefined : readOwn({ cert, key, passphrase });
  if (cert === undefined && key !== undefined) throw unusable("key", "it requires tls.cert");
  const trusted = ca === undefined ? undefined : readTrusted([ca].flat(), passphrase);
  if (trusted === "") throw unusable("ca", "it has no trusted certificate");
  const material = {
    key: own?.key,
    certificates: own?.chain,
    trusted,
    protocols: PROTOCOLS,
    ciphers: [],
    clientAuth: "none" as const,
    checksHost: verifyHostname ?? true,
  };
  return tlsConnecting(transport, () => material);
}

function readTrusted(files: readonly TlsContent[], passphrase: string | undefined): string {
  const all = files.map((file) => read("ca", file, passphrase).trusted);
  return all.filter((certificates) => certificates !== "").join("\n");
}

function readOwn({ cert, key, passphrase }: Pick<ClientTls, "cert" | "key" | "passphrase">): Store {
  const both = [cert, key].filter((one) => one !== undefined);
  const areText = both.every((one) => typeof one === "string" || isPem(one));
  const file = areText ? both.map(textOf).join("\n") : both[0];
  const own = read("cert", file ?? "", passphrase);
  if (own.key === undefined) throw unusable("cert", "it has no private key; add tls.key");
  return own;
}

function read(name: string, file: TlsContent, passphrase: string | undefined): Store {
  if (typeof file !== "string" && !ArrayBuffer.isView(file)) {
    throw unusable(name, "expected a PEM string or the bytes of a file");
  }
  const bytes = typeof file === "string" ? new TextEncoder().encode(file) : file;
  try {
    return (name === "ca" ? readTrustStore : readStore)(bytes, { store: passphrase });
  } catch (error) {
    if (!(error instanceof UnusableStore)) throw error;
    throw unusable(error.suspect === "file" ? name : "passphrase", reason(error));
  }
}

function isPem(bytes: Uint8Array): boolean {
  return textOf(bytes).includes("-----BEGIN ");
}

function textOf(file: TlsContent): string {
  return typeof file === "string" ? file : decodeLossily(file);
}

function unusable(name: string, why: string): Fault {
  return new Fault("configuration", `Cannot use tls.${name}: ${why}`);
}
