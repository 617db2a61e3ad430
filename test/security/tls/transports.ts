// Runs a test with each implementation of TLS: that of Node.js, and the engines of a reactor.

import type { Transport } from "@odradek/base";
import { duplicate } from "@odradek/native/sockets/duplicate";
import { nativeTls } from "@odradek/native/tls/engines";
import { nativeTransport, tcpTransport } from "@odradek/network/transport";
import type { Test } from "uvu";
import * as assert from "uvu/assert";

export const TESTDATA = new URL("../../../packages/network/testdata/tls/", import.meta.url);

/** Has its own engines, like the transport of another thread. */
export function reactorTransport(): Transport {
  return nativeTransport({ duplicate, tls: nativeTls(assert.unreachable) });
}

/** The implementation of the running test. */
export const current = { transport: tcpTransport(), hasEngines: false };

export function withEachTls(suite: Test): (name: string, body: () => Promise<void>) => void {
  const transports = { "node:tls": tcpTransport(), engine: reactorTransport() };
  return (name, body) => {
    for (const [kind, transport] of Object.entries(transports)) {
      suite(`${name} (${kind})`, async () => {
        Object.assign(current, { transport, hasEngines: kind === "engine" });
        await body();
      });
    }
  };
}
