// The client's end of GSSAPI. It always requires the node to prove its identity too.

import { type Clock, Fault, type Random } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import type { GssCredentials, InitiatedContext, LoadGss } from "@odradek/base/gss";
import { CredentialsUnavailable, PeerRefused } from "../../../outgoing/peer_refused.ts";
import { LAYER_MESSAGE, NO_LAYER, noGss } from "../gssapi.ts";
import { NO_TOKEN } from "../mechanism.ts";
import type { ClientExchange, SaslLogin } from "./exchange.ts";

export interface GssapiSettings {
  readonly mechanism: "GSSAPI";
  /** The first component of the nodes' principals. */
  readonly service: string;
  readonly credentials: GssCredentials;
}

export interface GssapiPorts {
  readonly gss?: LoadGss | undefined;
  readonly clock: Clock;
  readonly random: Random;
  /** Reports a failed renewal in the background. */
  readonly warn: (message: string) => void;
}

const TICKET_TIMEOUT_MS = 10_000;

export function gssapiLogin(settings: GssapiSettings, ports: GssapiPorts): SaslLogin {
  const { mechanism, service, credentials } = settings;
  const { gss = noGss, clock, random, warn } = ports;
  const begin: SaslLogin["begin"] = ({ host }): ClientExchange => {
    const tokens = tokensOf(async () =>
      withTimeout((await gss()).initiate(credentials, { service, host }, warn), {
        clock,
        timeoutMs: TICKET_TIMEOUT_MS,
        orElse: ticketTimedOut,
      }),
    );
    return {
      async refused(refusal) {
        if ("keytab" in credentials) (await gss()).ticketRejected(credentials, { service, host });
        return refusal;
      },
      async step(challenge) {
        try {
          return (await tokens.next(challenge)).value;
        } catch (error) {
          if (!(error instanceof Fault)) throw error;
          if (error.kind === "configuration") {
            throw new PeerRefused("SASL_AUTHENTICATION_FAILED", error.message);
          }
          throw new CredentialsUnavailable(error.message);
        }
      },
    };
  };
  return { mechanism, random, begin };
}

/** Yields each token of the client, and receives the server's response to it. */
async function* tokensOf(
  initiate: () => Promise<InitiatedContext>,
): AsyncGenerator<Uint8Array, undefined, Uint8Array> {
  const context = await initiate();
  try {
    await context.complete(yield context.token);
    const [layers = 0] = await context.unwrap(yield NO_TOKEN);
    if ((layers & NO_LAYER) === 0) {
      throw new Fault("configuration", "The node requires an unsupported SASL security layer");
    }
    yield await context.wrap(LAYER_MESSAGE);
  } finally {
    context.close();
  }
}

/** The call cannot be cancelled. If it succeeds later, the next attempt finds its ticket. */
function ticketTimedOut(): never {
  const why = `the KDC did not respond within ${TICKET_TIMEOUT_MS / 1000} s`;
  throw new Fault("network", `Cannot get a Kerberos ticket: ${why}`);
}
