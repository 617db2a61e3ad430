// The client's end of PLAIN (RFC 4616), which sends the password itself: only for TLS, or a network
// that is trusted.

import type { ClientExchange } from "./exchange.ts";

/** The user acts as itself: brokers reject impersonation. */
export function plainExchange(username: string, password: () => Promise<string>): ClientExchange {
  let isSent = false;
  return {
    async step() {
      if (isSent) return undefined;
      isSent = true;
      return new TextEncoder().encode(`\0${username}\0${await password()}`);
    },
  };
}
