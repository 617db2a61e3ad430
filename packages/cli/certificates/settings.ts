// Where the files of `certificates` go: settings that can be appended to a properties file as they
// are printed.

import { resolve } from "node:path";
import { CA, pathOf } from "./files.ts";
import type { CertificateKind } from "./issue.ts";

/** The settings by which a node or a client finds its certificate, and trusts those of others. */
export function settingsFor(
  dir: string,
  name: string,
  kind: CertificateKind,
): Record<string, string> {
  if (kind === "ca") return {};
  return {
    ...(kind === "client" ? { "security.protocol": "SSL" } : {}),
    "ssl.keystore.type": "PEM",
    "ssl.keystore.location": resolve(pathOf(dir, name)),
    "ssl.truststore.type": "PEM",
    "ssl.truststore.location": resolve(pathOf(dir, CA)),
  };
}

/** What to do with a new file, in one line. */
export const PLACES: Readonly<Record<CertificateKind, string>> = {
  ca: "Distribute it to every node and client. ca.key signs certificates: keep it off the nodes.",
  node: "Settings for this node's server.properties:",
  client: "Settings for this client's properties:",
};

export function dayOf(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10);
}
