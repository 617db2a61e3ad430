// Applies `TrustAnchors` to a client that `tls.connect` has created with an application's options.

import type { ConnectionOptions, TLSSocket } from "node:tls";
import { sentCertificates } from "../peer_check.ts";
import { NotDer } from "../der.ts";
import type { Undeclared } from "../tls_stream.ts";
import { TrustAnchors } from "./anchors.ts";

/**
 * Call it before the handshake. Node.js still verifies the host name, and rejects the server as
 * usual if the review fails. Options that restrict the trust further disable the review.
 */
export function reviewServerChain(stream: TLSSocket, options: ConnectionOptions): void {
  const { ca, crl, secureContext } = options;
  if (ca === undefined || crl !== undefined || secureContext !== undefined) return;
  stream.prependOnceListener("secure", () => {
    const handle = (stream as unknown as Undeclared)._handle;
    const problem = handle?.verifyError?.()?.code;
    if (!handle || problem === undefined) return;
    const pem = [ca].flat().map((one) => Buffer.from(one).toString());
    const sent = [...sentCertificates(stream.getPeerX509Certificate())];
    try {
      const context = { role: "server", nowMs: Date.now() } as const;
      const remaining = new TrustAnchors(pem.join("\n")).review(problem, sent, context);
      if (remaining === undefined) handle.verifyError = () => null;
    } catch (error) {
      // Node.js reports the original problem.
      if (!(error instanceof NotDer)) throw error;
    }
  });
}
