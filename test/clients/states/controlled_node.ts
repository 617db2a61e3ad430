// A node with two reactors in this process, whose load, free space, disk and requests a test
// controls. Real processes cannot be brought into a state at a chosen request.

import { type DataFile, type Files, systemClock as clock, systemRandom } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { BrokerEpoch, MetadataProgress } from "@odradek/broker";
import type { ReactorLoad } from "@odradek/broker/reactors/moves/load_board";
import { BALANCING } from "@odradek/broker/reactors/moves/policy";
import { Reactor } from "@odradek/broker/reactors/reactor";
import { memoryFiles } from "@odradek/log/memory/memory_files";
import { type Endpoint, localSockets } from "@odradek/network";
import { composeNode } from "@odradek/node/compose";
import { OneThread } from "@odradek/node/one_thread";
import { prepare } from "@odradek/node/prepare";
import { brokerLog } from "../../../packages/testing/broker_log.ts";
import { listenerSecurity } from "../../../packages/testing/security/listener_security.ts";
import { readSettings } from "../../../packages/testing/settings.ts";
import { TestTransport } from "../../../packages/testing/test_transport.ts";

export const REACTORS = 2;
const LIGHT: ReactorLoad = { busy: 0.05, cpu: 0.05, syncs: 0, requests: 10, crossings: 0 };
const SATURATED: ReactorLoad = { ...LIGHT, busy: 1, cpu: 1 };
const VOLUME_BYTES = 2 ** 40;
/** Below the reserve of 1 GiB, and above the quarter at which commits stop too. */
const LOW_SPACE_BYTES = 2 ** 29;

export class ControlledNode implements AsyncDisposable {
  readonly log: string[] = [];
  address = "";
  /** Whether reactor 0 reports saturation. */
  isSaturated = false;
  isBelowReserve = false;
  /** While it is set, reads of `__consumer_offsets` wait for it. */
  offsetsReadable: Promise<void> | undefined;
  /** Called before each request is handled, which waits for its result. */
  beforeRequest: (api: string, clientId: string) => Promise<void> | undefined = () => undefined;
  /** Called when the handler of a request has finished. */
  afterRequest: (api: string, clientId: string) => void = () => undefined;
  readonly #cleanup = new AsyncDisposableStack();

  async start(config: Readonly<Record<string, string>>): Promise<void> {
    const fatal = (error: unknown): void => queueMicrotask(() => Promise.reject(error));
    const transport = await TestTransport.open(0, { guard: (call) => call });
    this.#cleanup.defer(() => transport.close());
    this.address = `127.0.0.1:${transport.address.port}`;
    const node = readSettings(transport.address.port, config, listenerSecurity({}));
    const files = this.#files();
    const logger = brokerLog((line) => this.log.push(line), { report: fatal });
    const ports = { files, clock, random: systemRandom, transport };
    const prepared = await prepare(node, { ports, reactors: 1, logger });
    const progress = MetadataProgress.of(REACTORS, 1);
    const parts = { node, prepared, logger, progress, brokerEpoch: BrokerEpoch.none() };
    const composed = composeNode({
      ...parts,
      ports,
      standstill: () => undefined,
      detectsStalls: false,
      halted: fatal,
      begin: (main) =>
        new OneThread({
          ...parts,
          ports: { ...ports, jobs: inlineJobs(files, clock) },
          reactors: REACTORS,
          main,
          fatal,
          crossing: () => queueMicrotask,
          connection: localSockets,
          loads: () => [this.isSaturated ? SATURATED : LIGHT, LIGHT],
          balancing: { ...BALANCING, intervalMs: 50 },
          makeReactor: (own) => new Reactor({ ...own, interpose: (one) => this.#observed(one) }),
        }),
    });
    this.#cleanup.defer(() => composed.stop());
    await composed.start();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanup.disposeAsync();
  }

  #observed(endpoint: Endpoint): Endpoint {
    const { name } = endpoint.api;
    const handle: Endpoint["handle"] = async (request, context) => {
      const clientId = context.clientId ?? "";
      const wait = this.beforeRequest(name, clientId);
      if (wait !== undefined) await wait;
      try {
        return await endpoint.handle(request, context);
      } finally {
        this.afterRequest(name, clientId);
      }
    };
    return { ...endpoint, handle };
  }

  #files(): Files {
    const files = memoryFiles(clock);
    const gated = (file: DataFile): DataFile => {
      if (!file.path.includes("__consumer_offsets")) return file;
      const read = file.read.bind(file);
      file.isInMemory = () => this.offsetsReadable === undefined;
      file.warm = async () => await this.offsetsReadable;
      file.read = (position, length) => file.warm(0, 0).then(() => read(position, length));
      return file;
    };
    return {
      ...files,
      open: async (path, options) => gated(await files.open(path, options)),
      known: (path, size) => gated(files.known(path, size)),
      space: async () => ({
        totalBytes: VOLUME_BYTES,
        usableBytes: this.isBelowReserve ? LOW_SPACE_BYTES : VOLUME_BYTES,
      }),
    };
  }
}
