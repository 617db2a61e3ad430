// Forwards a loopback port to another one, and counts the bytes.

import { once } from "node:events";
import { connect, createServer } from "node:net";
import { LOOPBACK } from "../../../harness/ports.ts";

export interface CountingProxy extends Disposable {
  /** The bytes so far, in both directions. */
  transferred(): number;
}

export async function startCountingProxy(port: number, target: number): Promise<CountingProxy> {
  let transferred = 0;
  const server = createServer({ noDelay: true }, (client) => {
    const broker = connect({ host: LOOPBACK, port: target, noDelay: true });
    client.pipe(broker).pipe(client);
    const close = (): void => {
      client.destroy();
      broker.destroy();
    };
    for (const socket of [client, broker]) {
      socket.on("data", (bytes: Buffer) => (transferred += bytes.length));
      socket.on("error", close).on("close", close);
    }
  });
  await once(server.listen(port, LOOPBACK), "listening");
  return { transferred: () => transferred, [Symbol.dispose]: () => void server.close() };
}
