// A node with several threads and little memory, in simulated time, and clients whose every step a
// test controls.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { api, bytes, int32 } from "@odradek/protocol/schema/mod";
import { Admission } from "../bounds/admission.ts";
import { NodeBounds } from "../bounds/node_bounds.ts";
import { ThreadBounds } from "../bounds/thread_bounds.ts";
import { allowAll, type Hooks, type RequestContext } from "../context.ts";
import { Dispatch } from "../dispatch.ts";
import { type Endpoint, endpoint } from "../endpoint.ts";
import { retain } from "../incoming/spare_buffers.ts";
import { Listener } from "../listener.ts";
import type { Logger } from "../logging.ts";
import { type MemorySocket, socketPair } from "./memory_sockets.ts";

export const KIB = 1024;
const API_KEYS = { Produce: 0, Fetch: 1, Metadata: 3, JoinGroup: 11 };
/** What a real socket delivers at once. */
const READ_BYTES = 64 * KIB;
const MANY = 1e6;
/** Connection limits that no test reaches. */
export const OPEN = {
  connectionsMax: MANY,
  listenerConnectionsMax: MANY,
  fromAddressMax: () => MANY,
  perSecondMax: MANY,
  listenerPerSecondMax: MANY,
};

export interface TestRequest {
  readonly api?: keyof typeof API_KEYS;
  readonly clientId?: string;
  readonly payloadBytes?: number;
  readonly responseBytes?: number;
  /** Whether it waits for the steps in `MemoryBench.writes` and `MemoryBench.responses`. */
  readonly waits?: boolean;
}

export function frameOf(request: TestRequest): Uint8Array {
  const { api = "Produce", clientId = "", payloadBytes = 0, responseBytes = 0 } = request;
  const frame = Buffer.alloc(26 + clientId.length + payloadBytes);
  frame.writeInt32BE(frame.length - 4);
  frame.writeInt16BE(API_KEYS[api], 4);
  let at = frame.writeInt16BE(clientId.length, 12);
  at += frame.write(clientId, at);
  for (const field of [Number(request.waits === true), responseBytes, payloadBytes]) {
    at = frame.writeInt32BE(field, at);
  }
  return frame;
}

export class BenchClient {
  responseBytes = 0;
  hasEnded = false;
  readonly server: MemorySocket;
  readonly socket: MemorySocket;

  constructor(host: string) {
    const address = { host, port: 0 };
    [this.socket, this.server] = socketPair({ addresses: [address, address] });
    this.socket.receive({
      received: ({ length }) => void (this.responseBytes += length),
      drained: () => undefined,
      ended: () => void (this.hasEnded = true),
    });
  }

  /** Valid if all responses are empty. */
  get responses(): number {
    return this.responseBytes / 12;
  }

  send(data: Uint8Array): this {
    for (let at = 0; at < data.length; at += READ_BYTES) {
      this.socket.write([data.subarray(at, at + READ_BYTES)]);
    }
    return this;
  }
}

export class MemoryBench {
  readonly clock = new SimulatedClock();
  readonly node: NodeBounds;
  readonly lines: string[] = [];
  /** Each ends the write of a waiting Produce request. */
  readonly writes: (() => void)[] = [];
  /** Each completes a waiting request. */
  readonly responses: (() => void)[] = [];
  hooks: Hooks = allowAll;
  readonly #listeners: Listener[] = [];

  private constructor(memoryBytes: number) {
    const allowance = { requestBytesMax: memoryBytes, responseBytesMax: memoryBytes };
    this.node = NodeBounds.of({ ...allowance, connectionsMax: MANY });
  }

  static async start(memoryBytes: number, threads = 1): Promise<MemoryBench> {
    const bench = new MemoryBench(memoryBytes);
    const listening = { address: { host: "", port: 0 }, close: () => Promise.resolve() };
    const transport = { listen: () => Promise.resolve(listening), connect: () => Promise.reject() };
    for (let i = 0; i < threads; i++) await bench.#addThread().listen(transport, listening.address);
    return bench;
  }

  connect(thread = 0, host = "10.0.0.1"): BenchClient {
    const client = new BenchClient(host);
    this.#listeners[thread]?.accept(client.server);
    return client;
  }

  async pass(ms: number): Promise<void> {
    await new Promise(setImmediate);
    await this.clock.runUntil(this.clock.monotonic() + ms);
  }

  #addThread(): Listener {
    const { clock } = this;
    const write = (_: object, text: string): void => void this.lines.push(text);
    const logger = { debug: write, info: write, warn: write, error: write } as unknown as Logger;
    const bounds = new ThreadBounds(clock, logger, new NodeBounds(this.node.memory));
    const admission = new Admission({
      bounds,
      clock,
      limits: () => OPEN,
      waitingMax: 1,
      threads: 1,
    });
    const endpoints = Object.entries(API_KEYS).map(([name, key]) => this.#endpoint(name, key));
    const hooks: Hooks = { ...allowAll, allows: (...asked) => this.hooks.allows(...asked) };
    const fatal = (bug: Error): never => {
      throw bug;
    };
    const listener = new Listener({
      ...{ name: "PLAINTEXT", securityProtocol: "PLAINTEXT", idleMsMax: 600_000, clock, logger },
      dispatch: new Dispatch({ endpoints, hooks, logger, fatal }),
      limits: { requestBytesMax: 1e8 },
      shared: { bounds, admission, index: 0, isInternal: false },
    });
    this.#listeners.push(listener);
    return listener;
  }

  #endpoint(name: string, key: number): Endpoint {
    const request = { waits: int32, responseBytes: int32, payload: bytes };
    const isProduce = name === "Produce";
    return endpoint(api({ key, name, versions: [0, 0], request, response: { payload: bytes } }), {
      overlaps: isProduce,
      readsInPlace: isProduce,
      refuse: () => undefined,
      handle: ({ waits, responseBytes, payload }, context: RequestContext) => {
        const response = { payload: new Uint8Array(responseBytes) };
        if (isProduce || name === "JoinGroup") context.releaseRequest?.();
        if (waits === 0) return response;
        if (isProduce) this.writes.push(retain(payload).release);
        return new Promise((resolve) => {
          this.responses.push(() => resolve(response));
          if (name === "Fetch") context.signal.addEventListener("abort", () => resolve(response));
        });
      },
    });
  }
}
