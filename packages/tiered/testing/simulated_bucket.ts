// The simulated driver of the port `Objects`: one bucket for many clients, with latency, errors,
// lost responses, writes that land after their timeout, corrupt downloads and short listing pages.

import { type Clock, type Random, reason, sleep } from "@odradek/base";
import { missingObject, StorageError, truncatedObject } from "../failure.ts";
import type { StoreOperation } from "../objects/intercepted.ts";
import type { ListingPage, MultipartUpload, Objects } from "../objects/objects.ts";

/** Rates are probabilities per request. */
export interface BucketFaults {
  isDown?: boolean;
  latencyMs?: number;
  jitterMs?: number;
  /** The request fails without an effect. */
  errorRate?: number;
  /** The request takes effect, and fails. */
  lostResponseRate?: number;
  /** A write or deletion fails, and takes effect up to `lateMsMax` later. */
  latePutRate?: number;
  lateMsMax?: number;
  /** One bit of a download is flipped. */
  corruptReadRate?: number;
  /** Listings descend, which violates the port's contract. */
  isUnordered?: boolean;
}

export interface BucketRequest {
  readonly kind: StoreOperation;
  /** For a listing, the prefix. */
  readonly key: string;
  readonly client: string;
}

export interface SimulatedBucketOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Keys per listing page. Default: 1,000. */
  readonly pageKeys?: number;
}

interface UnfinishedUpload {
  readonly key: string;
  readonly parts: Uint8Array[];
}

type Send = <Result>(kind: StoreOperation, key: string, apply: () => Result) => Promise<Result>;

export class SimulatedBucket {
  readonly objects = new Map<string, Uint8Array>();
  readonly unfinishedUploads = new Set<UnfinishedUpload>();
  readonly requests = { put: 0, get: 0, list: 0, delete: 0 };
  readonly transferredBytes = { put: 0, get: 0 };
  faults: BucketFaults = {};
  /** Runs before each request, which waits for it and fails if it throws. */
  intercept: ((request: BucketRequest) => Promise<void> | void) | undefined;
  /** Runs after each change of `objects`. */
  changed: ((kind: "put" | "delete", key: string) => void) | undefined;
  readonly #options: SimulatedBucketOptions;

  constructor(options: SimulatedBucketOptions) {
    this.#options = options;
  }

  connect(client = ""): Objects {
    const send: Send = (kind, key, apply) => this.#send({ kind, key, client }, apply);
    return {
      put: (key, bytes) => {
        const copy = new Uint8Array(bytes);
        return send("put", key, () => this.#store(key, copy));
      },
      beginUpload: (key) => send("put", key, () => this.#beginUpload(key, send)),
      abortUploads: (key) =>
        send("delete", key, () => {
          const uploads = this.unfinishedUploads;
          for (const upload of uploads) if (upload.key === key) uploads.delete(upload);
        }),
      get: (key, position, target) => send("get", key, () => this.#get(key, position, target)),
      list: (prefix, token) => send("list", prefix, () => this.#list(prefix, token)),
      delete: (key) =>
        send("delete", key, () => {
          if (this.objects.delete(key)) this.changed?.("delete", key);
        }),
      close: () => undefined,
    };
  }

  async #send<Result>(request: BucketRequest, apply: () => Result): Promise<Result> {
    const { clock, random } = this.#options;
    const { kind, key } = request;
    const failure = (cause: string): StorageError =>
      new StorageError("unavailable", `Cannot ${kind} "${key}": ${cause}`);
    this.requests[kind]++;
    try {
      await this.intercept?.(request);
    } catch (error) {
      throw error instanceof StorageError ? error : failure(reason(error));
    }
    await this.#travel();
    const { isDown, errorRate, latePutRate, lateMsMax = 1000, lostResponseRate } = this.faults;
    if (isDown || this.#happens(errorRate)) throw failure("the store is unavailable");
    if ((kind === "put" || kind === "delete") && this.#happens(latePutRate)) {
      clock.schedule(random.below(lateMsMax + 1), apply);
      throw failure("the request timed out");
    }
    const result = apply();
    await this.#travel();
    if (this.#happens(lostResponseRate)) throw failure("the connection was reset");
    return result;
  }

  async #travel(): Promise<void> {
    const { latencyMs = 0, jitterMs = 0 } = this.faults;
    const ms = latencyMs + (jitterMs > 0 ? this.#options.random.below(jitterMs + 1) : 0);
    if (ms > 0) await sleep(this.#options.clock, ms / 2);
  }

  #happens(rate = 0): boolean {
    return rate > 0 && this.#options.random.below(1_000_000) < rate * 1_000_000;
  }

  #store(key: string, bytes: Uint8Array): void {
    this.transferredBytes.put += bytes.length;
    this.objects.set(key, bytes);
    this.changed?.("put", key);
  }

  #beginUpload(key: string, send: Send): MultipartUpload {
    const upload: UnfinishedUpload = { key, parts: [] };
    this.unfinishedUploads.add(upload);
    const unlessAborted = async (apply: () => void): Promise<void> => {
      const wasOpen = await send("put", key, () => {
        const isOpen = this.unfinishedUploads.has(upload);
        if (isOpen) apply();
        return isOpen;
      });
      if (!wasOpen) throw new StorageError("unavailable", `The upload of "${key}" was aborted`);
    };
    return {
      putPart: ({ index, bytes }) => {
        const copy = new Uint8Array(bytes);
        return unlessAborted(() => (upload.parts[index] = copy));
      },
      complete: () =>
        unlessAborted(() => {
          this.unfinishedUploads.delete(upload);
          this.#store(key, new Uint8Array(Buffer.concat(upload.parts)));
        }),
    };
  }

  #get(key: string, position: number, target: Uint8Array): void {
    const [bytes, end] = [this.objects.get(key), position + target.length];
    if (bytes === undefined) throw missingObject(key);
    if (bytes.length < end) throw truncatedObject(key, end);
    target.set(bytes.subarray(position, end));
    this.transferredBytes.get += target.length;
    if (!this.#happens(this.faults.corruptReadRate)) return;
    const at = this.#options.random.below(target.length);
    target[at] = (target[at] as number) ^ 1;
  }

  #list(prefix: string, token: string | undefined): ListingPage {
    const { pageKeys = 1000 } = this.#options;
    const follows = (a: string, b: string): boolean => (this.faults.isUnordered ? a < b : a > b);
    const keys = [...this.objects.keys()]
      .filter((key) => key.startsWith(prefix) && (token === undefined || follows(key, token)))
      .sort((a, b) => (follows(a, b) ? 1 : -1))
      .slice(0, pageKeys);
    return {
      objects: keys.map((key) => ({ key, sizeBytes: this.objects.get(key)?.length ?? 0 })),
      next: keys.length === pageKeys ? keys.at(-1) : undefined,
    };
  }
}
