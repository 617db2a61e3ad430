// Starts the worker threads of a node before there is work for them. Each loads the modules of its
// host and then waits. Loading takes as long as the rest of a start, so that it begins first, while
// the main thread reads the configuration. A module that calls `Hosts.begin` should import little.

import { once } from "node:events";
import { availableParallelism } from "node:os";
import { type ResourceLimits, type Transferable, Worker } from "node:worker_threads";
import { Fault } from "@odradek/base/fault";
import { moduleBeside } from "@odradek/base/jobs";
import { SHARING_PORTS } from "@odradek/base/transport";
import { VERSION } from "@odradek/base/version";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import { heapLimits } from "./memory/heap_limits.ts";
import { memoryBytes, SMALL_NODE_BYTES } from "./memory/limit.ts";

/** The packages with a host, which is their module `main`. */
export type HostPackage = "broker" | "controller";

/**
 * The largest young generation of V8's heap. At V8's own limit, collecting it stops the thread for
 * several ms while many objects survive, as when a coordinator loads. A small one takes far less.
 */
export function threadLimits(host: HostPackage, heapBytes = defaultHeapBytes()): ResourceLimits {
  const maxOldGenerationSizeMb = Math.ceil(heapBytes / MIB);
  const youngMb = memoryBytes() < SMALL_NODE_BYTES ? SMALL_YOUNG_MB : YOUNG_MB[host];
  return { maxYoungGenerationSizeMb: youngMb, maxOldGenerationSizeMb };
}

const MIB = 2 ** 20;

function defaultHeapBytes(): number {
  return heapLimits(memoryBytes()).thread;
}

/** The heap limit of each reactor and of the quorum thread. V8's flag overrides all others. */
export function heapBytes(
  { config }: Pick<NodeConfig, "config">,
  flags = `${process.env["NODE_OPTIONS"] ?? ""} ${process.execArgv.join(" ")}`,
): number {
  const flagMb = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]);
  if (flagMb > 0) return flagMb * MIB;
  return config.value("odradek.thread.heap.max.bytes") ?? defaultHeapBytes();
}

/**
 * A third of it is filled before it is collected. With less, more of a reactor's requests would
 * meet a pause. The controller's holds a batch of 10,000 records, which would otherwise be promoted
 * and cause full collections of all metadata. V8 uses the space only while many objects survive.
 */
const YOUNG_MB = { broker: 16, controller: 48 };
/** On a small node, the space matters more than the pauses. */
const SMALL_YOUNG_MB = 6;
/** The plan's minimum for a node with both roles. */
const EARLY_START_BYTES_MIN = 180 * MIB;

/** The work of a thread. */
export interface Start {
  readonly data: object;
  readonly ports: readonly Transferable[];
}

export class Hosts {
  readonly #waiting = new Map<string, Worker>();
  readonly #working = new Map<string, Worker>();
  #heapBytes = defaultHeapBytes();

  /** Starts the threads that every node has. If one fails before it has work, the process exits. */
  static begin(): Hosts {
    const hosts = new Hosts();
    // The kernel could kill the process before the memory plan has reported what the node needs.
    if (memoryBytes() < EARLY_START_BYTES_MIN) return hosts;
    hosts.#load("controller", "quorum");
    hosts.#load("broker", "reactor-0");
    return hosts;
  }

  /** Sets the heap limit of all threads. It ends those that have started with another one. */
  async limitHeaps(bytes: number): Promise<void> {
    if (bytes === this.#heapBytes) return;
    this.#heapBytes = bytes;
    await this.dismiss();
  }

  /** Replaces V8's error for a full heap with one that names the remedy. */
  explain(thread: string, error: unknown): unknown {
    const code = error instanceof Error && "code" in error ? error.code : undefined;
    if (code !== "ERR_WORKER_OUT_OF_MEMORY") return error;
    return new Fault(
      "configuration",
      `Thread ${thread} ran out of memory at its heap limit of ${this.#heapBytes} bytes. Raise ` +
        "odradek.thread.heap.max.bytes (by default 3/4 of the node's memory; " +
        "--max-old-space-size in NODE_OPTIONS overrides it), or give the node more memory",
      { cause: error },
    );
  }

  /** Starts the threads of the reactors after the first, which load their modules beside it. */
  expectReactors(count: number): void {
    for (let index = 1; index < count; index++) this.#load("broker", `reactor-${index}`);
  }

  /**
   * As `expectReactors`, on a running node. Resolves when they have loaded. If one cannot, it ends
   * them all and rejects, and the process continues.
   */
  async loadSpareReactors(count: number): Promise<void> {
    const loading = Array.from({ length: count - 1 }, (_, i) => this.#loadSpare(i + 1));
    const results = await Promise.allSettled(loading);
    if (results.some(({ status }) => status === "rejected")) await this.dismiss();
    await Promise.all(loading);
  }

  async #loadSpare(index: number): Promise<void> {
    const thread = `reactor-${index}`;
    const loaded = once(this.#load("broker", thread), "message");
    const [{ loadedVersion }] = await loaded.catch((error: unknown) => {
      this.#waiting.delete(thread);
      throw error;
    });
    if (loadedVersion === VERSION) return;
    throw new Error(`Version ${loadedVersion} has replaced the node's files; restart the node`);
  }

  /** Gives a thread its work. Starts the thread if it was not started before. */
  give(host: HostPackage, thread: string, { data, ports }: Start): Worker {
    const worker = this.#waiting.get(thread) ?? this.#load(host, thread);
    this.#waiting.delete(thread);
    this.#working.set(thread, worker);
    worker.postMessage(data, [...ports]);
    return worker;
  }

  /** The worker of a thread that has work; undefined: there is none. */
  worker(thread: string): Worker | undefined {
    return this.#working.get(thread);
  }

  /**
   * Ends the threads that have no work. Call it before the process exits: a native module that is
   * still loading would crash it.
   */
  async dismiss(): Promise<void> {
    const ends = [...this.#waiting.values()].map((worker) => {
      const end = new Promise((resolve) => worker.once("exit", resolve));
      worker.postMessage(null);
      return end;
    });
    this.#waiting.clear();
    await Promise.all(ends);
  }

  async end(): Promise<void> {
    await this.dismiss();
    await Promise.all([...this.#working.values()].map((worker) => worker.terminate()));
  }

  #load(host: HostPackage, thread: string): Worker {
    const module = moduleBeside(import.meta.resolve(`@odradek/${host}`), "main");
    const resourceLimits = threadLimits(host, this.#heapBytes);
    const worker = new Worker(module, { name: thread, resourceLimits });
    this.#waiting.set(thread, worker);
    return worker;
  }
}

/**
 * If each producer writes to partitions of all reactors, a small request needs about 1.5 times the
 * CPU time of one reactor (BENCHMARKS.md), so two would do little more than one.
 */
const SEVERAL_REACTORS_MIN = 3;
/** Each pair of reactors has two rings, and each reactor has its own copy of the metadata. */
const DEFAULT_REACTORS_MAX = 32;
/** A larger default needs two cores and `AMPLE_MEMORY_BYTES` for each reactor. */
const FEW_REACTORS = 8;
const AMPLE_MEMORY_BYTES = 2 * 2 ** 30;
/** Leaves most of the memory to requests, compaction and the page cache. */
const MEMORY_PER_REACTOR_BYTES = 320 * 2 ** 20;

/** What this process may use. Both numbers respect the limits of cgroups. */
export interface Machine {
  readonly cores: number;
  readonly memory: number;
  readonly platform: string;
}

/**
 * The number of reactors: none without a broker, and one if only one thread can listen on a port.
 * Otherwise `odradek.reactors`, or a default that leaves one core to the other threads.
 */
export function reactorCount(
  { reactors, roles }: Pick<NodeConfig, "reactors" | "roles">,
  { cores, memory, platform }: Machine = {
    cores: availableParallelism(),
    memory: memoryBytes(),
    platform: process.platform,
  },
): number {
  if (!roles.broker) return 0;
  if (!SHARING_PORTS.has(platform)) return 1;
  const byMemory = Math.floor(memory / MEMORY_PER_REACTOR_BYTES);
  const ample = Math.floor(Math.min(cores / 2, memory / AMPLE_MEMORY_BYTES, DEFAULT_REACTORS_MAX));
  const fitting = Math.min(cores - 1, byMemory, Math.max(FEW_REACTORS, ample));
  return reactors ?? (fitting < SEVERAL_REACTORS_MIN ? 1 : fitting);
}

/** From this many stored replicas on, opening and moving them is too much work for one reactor. */
const MANY_REPLICAS = 2000;

/**
 * Whether reactor 0 may own all partitions, after a lazy start or under a light load. With a heap
 * limit below the default, the state that fits all reactors may not fit one.
 */
export function mayGather(node: Pick<NodeConfig, "config">, storedReplicas: number): boolean {
  return storedReplicas < MANY_REPLICAS && heapBytes(node) >= defaultHeapBytes();
}

/** The number of reactors that start with a node that has `count`. */
export function initialReactorCount(
  node: Pick<NodeConfig, "config">,
  count: number,
  storedReplicas = 0,
): number {
  const isBalanced = node.config.value("odradek.reactor.balancing.enable");
  const isLazy = isBalanced && node.config.value("odradek.reactor.lazy.start.enable");
  return isLazy && mayGather(node, storedReplicas) ? Math.min(1, count) : count;
}
