// A connection of a scenario. Unlike a client's, it sends any bytes, in any order.

import { EventEmitter, once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import type { JsonObject } from "@odradek/protocol/schema/json";
import { CONTROLLER_OFFSET, LOOPBACK } from "../../harness/ports.ts";
import { pemFile, SECURE_LISTENERS } from "../../harness/security.ts";
import { integer } from "./batches.ts";
import { type Call, callOf, decodeResponse, encodeRequest } from "./messages.ts";

const { SASL_PLAINTEXT: sasl, SSL: ssl, SASL_SSL: sasl_ssl } = SECURE_LISTENERS;
const OFFSETS: Record<string, number> = { controller: CONTROLLER_OFFSET, sasl, ssl, sasl_ssl };

export class ScenarioConnection {
  /** The requests in flight. */
  readonly pending: Call[] = [];
  requestCount = 0;
  readonly #socket: Socket;
  readonly #events = new EventEmitter();
  #received = Buffer.alloc(0);

  constructor(plainPort: number, listener = "", certificate = "") {
    const address = { host: LOOPBACK, port: plainPort + (OFFSETS[listener] ?? 0) };
    const key = certificate === "" ? undefined : readFileSync(pemFile(certificate));
    this.#socket = listener.endsWith("ssl")
      ? connectTls({ ...address, ca: readFileSync(pemFile("ca")), key, cert: key })
      : connect(address);
    this.#socket.setNoDelay().on("data", (chunk: Buffer) => {
      this.#received = Buffer.concat([this.#received, chunk]);
    });
    // An error closes the socket, which `receive` reports.
    for (const event of ["data", "error", "close"]) {
      this.#socket.on(event, () => this.#events.emit("change"));
    }
  }

  raw(bytes: Buffer): void {
    this.#socket.write(bytes);
  }

  frame(bytes: Buffer): void {
    this.raw(Buffer.concat([integer(4, bytes.length), bytes]));
  }

  send(call: Call, body: unknown, { as = "compare", cut = "0", pad = "" } = {}): void {
    const numbered = { ...call, correlationId: ++this.requestCount };
    const bytes = encodeRequest(numbered, as, body);
    const kept = bytes.subarray(0, bytes.length - Number(cut));
    this.frame(Buffer.concat([kept, Buffer.from(pad, "hex")]));
    if ((body as { acks?: number }).acks !== 0) this.pending.push(numbered);
  }

  async receive(seconds = 30): Promise<JsonObject> {
    const signal = AbortSignal.timeout(seconds * 1000);
    const end = (): number => 4 + (this.#received.length < 4 ? 0 : this.#received.readInt32BE());
    while (this.#received.length < end()) {
      if (this.#socket.destroyed) return { connection: "closed" };
      if (signal.aborted) return { connection: "no response" };
      await once(this.#events, "change", { signal }).catch(() => undefined);
    }
    const frame = this.#received.subarray(4, end());
    this.#received = this.#received.subarray(end());
    const call = this.pending.shift();
    return call === undefined ? { raw: frame.toString("hex") } : decodeResponse(call, frame);
  }

  request(call: string, body: object): Promise<JsonObject> {
    this.send(callOf(call), body);
    return this.receive();
  }

  close(): void {
    this.#socket.destroy();
  }
}
