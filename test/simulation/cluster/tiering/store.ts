// The cluster's bucket, and the storage service of each process. A fault can hold single requests,
// which then take effect even if their sender has died.

import { type DataFile, type Files, sleep } from "@odradek/base";
import type { Logger } from "@odradek/network";
import type { TieredStorage } from "@odradek/tiered/contract";
import { FENCE_SEQUENCE, MANIFEST_FOLDER, parseManifestKey } from "@odradek/tiered/format/keys";
import { LocalStorage } from "@odradek/tiered/local_storage";
import { intercepted } from "@odradek/tiered/objects/intercepted";
import type { Objects } from "@odradek/tiered/objects/objects";
import { type BucketRequest, SimulatedBucket } from "@odradek/tiered/testing/simulated_bucket";
import type { Tuning } from "@odradek/tiered/tuning";
import { prefixOf } from "../../checkers/tiering/manifests.ts";
import { CLUSTER_ID } from "../../node/node_set.ts";
import { between, oneOf } from "../../workload/chances.ts";
import type { Process } from "../../world/process.ts";
import type { World } from "../../world/world.ts";
import type { Coverage } from "../coverage.ts";

export const HEALTHY = { latencyMs: 2, jitterMs: 20 };

export interface StoreRequest {
  readonly step: `${BucketRequest["kind"]} ${"fence" | "manifest" | "data"}`;
  /** The prefix of the partition. */
  readonly prefix: string;
  /** The name of the sender's machine. */
  readonly node: string;
}

export interface Hold {
  readonly requests: readonly StoreRequest[];
  release(): void;
}

export class Store {
  readonly bucket: SimulatedBucket;
  readonly tuning: Tuning;
  readonly #coverage: Coverage;
  readonly #services = new Map<string, LocalStorage>();
  /** By machine: the segments that its storage service has open. */
  readonly #sources = new Map<string, Set<DataFile>>();
  readonly #holds = new Set<(request: StoreRequest) => Promise<void> | undefined>();
  /** The keys whose PUT has failed. */
  readonly #failedKeys = new Set<string>();

  constructor(world: World, coverage: Coverage) {
    const random = world.chance();
    const pageKeys = oneOf(random, [2, 2, 5, 1000]);
    this.#coverage = coverage;
    this.bucket = new SimulatedBucket({ clock: world.clock, random, pageKeys });
    this.bucket.faults = HEALTHY;
    this.bucket.intercept = (request) => this.#intercept(request);
    this.tuning = {
      concurrentUploads: 4,
      cacheBytes: oneOf(random, [2 ** 16, 2 ** 20]),
      readAheadBytes: 8192,
      deleteDelayMs: between(random, 100, 3000),
      pageEntries: oneOf(random, [2, 4, 64]),
      blockBytes: oneOf(random, [256, 1024]),
      chunkBytes: oneOf(random, [1024, 4096]),
      partBytes: oneOf(random, [1024, 8192]),
    };
  }

  /** Starts the storage service of a machine's new process. */
  connect(node: string, process: Process, logger: Logger): TieredStorage {
    const { clock } = process;
    const files = this.#filesOf(node, process);
    const objects = this.#objectsOf(node, process);
    const settings = { clusterId: CLUSTER_ID, tuning: this.tuning };
    const service = new LocalStorage({ objects, files, clock, logger, ...settings });
    this.#services.set(node, service);
    return service.client;
  }

  /** The node keeps its leader and broker epochs. */
  restartService(node: string): void {
    this.#services.get(node)?.restart();
  }

  isUploading(node: string, path: string): boolean {
    return [...(this.#sources.get(node) ?? [])].some((file) => file.path === path);
  }

  hold(matches: (request: StoreRequest) => boolean): Hold {
    const requests: StoreRequest[] = [];
    const { promise, resolve } = Promise.withResolvers<void>();
    const hold = (request: StoreRequest): Promise<void> | undefined => {
      if (!matches(request)) return undefined;
      requests.push(request);
      return promise;
    };
    this.#holds.add(hold);
    const release = (): void => {
      this.#holds.delete(hold);
      resolve();
    };
    return { requests, release };
  }

  /** Must be called after each change of the bucket. */
  count(kind: "put" | "delete", key: string): void {
    if (kind === "put" && this.#failedKeys.delete(key)) this.#coverage.count("late PUTs");
    const isBackup = key.startsWith("backup/logs/");
    if (isBackup && kind === "delete") this.#coverage.count("backup objects swept");
    if (isBackup || !key.endsWith(".log")) return;
    this.#coverage.count(kind === "put" ? "segments uploaded" : "remote segments deleted");
  }

  #filesOf(node: string, { files }: Process): Pick<Files, "open"> {
    const sources = new Set<DataFile>();
    this.#sources.set(node, sources);
    const open: Files["open"] = async (...args) => {
      const file = await files.open(...args);
      const close = file.close.bind(file);
      sources.add(file);
      file.close = () => close().finally(() => sources.delete(file));
      return file;
    };
    return { open };
  }

  /** A process receives no response while it is paused, and sends nothing once it has ended. */
  #objectsOf(node: string, process: Process): Objects {
    const objects = this.bucket.connect(node);
    const put: Objects["put"] = (key, bytes) =>
      objects.put(key, bytes).catch((error: unknown) => {
        // The fence of a term is the only key that is sent again.
        if (bytes.length > 0) this.#failedKeys.add(key);
        throw error;
      });
    return intercepted({ ...objects, put }, (_, send) =>
      process.isAlive
        ? send().finally(() => sleep(process.clock, 0))
        : new Promise<never>(() => undefined),
    );
  }

  async #intercept({ kind, key, client: node }: BucketRequest): Promise<void> {
    if (kind === "get" && key.endsWith(".log")) this.#coverage.count("remote reads");
    if (this.#holds.size === 0) return;
    const prefix = prefixOf(key);
    const folder = key.startsWith(prefix + MANIFEST_FOLDER) ? "manifest" : "data";
    const isFence = parseManifestKey(prefix, key)?.sequence === FENCE_SEQUENCE;
    const request: StoreRequest = { step: `${kind} ${isFence ? "fence" : folder}`, prefix, node };
    await Promise.all([...this.#holds].map((hold) => hold(request)));
  }
}
