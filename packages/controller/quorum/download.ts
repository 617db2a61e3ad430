// Receives a snapshot of the leader in slices (KIP-630). `install` checks the whole snapshot before
// it writes it beside the log, so that a damaged one never gets there. `quorum.ts` calls it.

import { type Clock, Fault, type Files } from "@odradek/base";
import { runInSlices } from "@odradek/base/async/slices";
import type { ClusterImage } from "@odradek/metadata";
import type { LogPrefix } from "@odradek/raft";
import { decodeSnapshot, type LoadedSnapshot, type SnapshotPorts } from "../snapshots/load.ts";
import { snapshotFileName } from "../snapshots/stored.ts";

/** No cluster has so much metadata. */
const BYTES_MAX = 2 ** 30;

export class Download {
  readonly #files: Files;
  readonly #clock: Clock;
  readonly #directory: string;
  #slices: Uint8Array[] = [];
  #length = 0;

  constructor({ files, clock }: SnapshotPorts, directory: string) {
    this.#clock = clock;
    this.#files = files;
    this.#directory = directory;
  }

  /** Adds a slice. Position 0 begins a new snapshot. Fault "corrupt" if it is far too large. */
  store(bytes: Uint8Array, position: number): void {
    if (position === 0) this.forget();
    if (position !== this.#length) return;
    this.#slices.push(bytes);
    this.#length += bytes.length;
    if (this.#length <= BYTES_MAX) return;
    this.forget();
    throw new Fault("corrupt", `The metadata snapshot exceeds the limit of ${BYTES_MAX} bytes`);
  }

  forget(): void {
    this.#slices = [];
    this.#length = 0;
  }

  /** Throws if the snapshot is damaged or fails `check`. Fault "disk" if it cannot be written. */
  async install(
    { endOffset, epoch }: LogPrefix,
    check: (image: ClusterImage) => Promise<void>,
  ): Promise<LoadedSnapshot> {
    const bytes = joined(this.#slices, this.#length);
    this.forget();
    const snapshot = { bytes, endOffset, epoch };
    const loaded = await runInSlices(decodeSnapshot(snapshot), this.#clock);
    await check(loaded.state.image);
    const path = `${this.#directory}/${snapshotFileName(snapshot)}`;
    await this.#files.writeWhole(`${path}.part`, bytes);
    await this.#files.rename(`${path}.part`, path);
    await this.#files.syncDirectory(this.#directory);
    return loaded;
  }
}

function joined(parts: readonly Uint8Array[], length: number): Uint8Array {
  const whole = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}
