// TLS for the node's HTTP servers, with the handshake, reloads and revocations of a listener.

import type { Socket } from "node:net";
import { Fault, reason, systemClock } from "@odradek/base";
import type { HttpTls } from "@odradek/http/server/connections";
import type { Logger } from "@odradek/network";
import { auditAuthentication } from "@odradek/network/audit/event";
import { RareLines } from "@odradek/network/bounds/rare_lines";
import {
  acceptHttpTls,
  LiveMaterial,
  type LiveMaterialOptions,
} from "@odradek/network/security/tls/mod";

const POLL_MS = 5000;

/** Throws Fault "configuration" if the material cannot be used. `pollMs`: the reload interval. */
export async function httpTls<Config extends object>(
  options: LiveMaterialOptions<Config> & { readonly logger: Logger },
  pollMs = POLL_MS,
): Promise<HttpTls> {
  const { listener, logger } = options;
  const live = await LiveMaterial.load(options);
  await live.poll();
  const timer = setInterval(() => void live.poll(), pollMs).unref();
  const lines = new RareLines(systemClock, logger);
  const accept = async (socket: Socket, serve: (stream: Socket) => void): Promise<void> => {
    const clientAddress = (socket.remoteAddress ?? "").replace(/^::ffff:/, "");
    const reject = (kind: string, cause: unknown): void => {
      socket.destroy();
      // Probes and browsers open connections that they never use.
      if (cause instanceof Fault && cause.kind === "network") return;
      const attempt = { mechanism: "SSL", user: undefined, error: "failed authentication" };
      auditAuthentication(logger.audit, { ...attempt, listener, clientAddress });
      const text = `Closing a connection from ${clientAddress} on ${listener}: ${reason(cause)}`;
      lines.write(kind, { level: "info", fields: { client: clientAddress }, text });
    };
    try {
      const material = await live.newest();
      if (socket.destroyed) return;
      await acceptHttpTls(socket, material, (stream, certificateIds) => {
        live.watch({
          certificateIds,
          get isOpen() {
            return !stream.destroyed;
          },
          destroy(cause) {
            stream.destroy();
            reject("revocation", cause);
          },
        });
        if (!stream.destroyed) serve(stream);
      });
    } catch (error) {
      reject("handshake", error);
    }
  };
  return {
    accept: (socket, serve) => void accept(socket, serve),
    close: () => clearInterval(timer),
  };
}
