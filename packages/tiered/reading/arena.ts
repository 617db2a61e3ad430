// Allocates contiguous ranges of shared memory. The search continues after the last
// allocation, so the oldest ranges are replaced first. Nothing here waits for a garbage collection.

const UNITS = 4096;
const ALIGNMENT_BYTES = 64;
/** V8 truncates sizes and offsets to 32 bits when it sends a view to another thread. */
const BUFFER_BYTES = 2 ** 30;

export interface Vacancy<Owner> {
  readonly bytes: Uint8Array;
  /** The owners that must be freed before the range is claimed. */
  readonly displaced: ReadonlySet<Owner>;
}

export class Arena<Owner> {
  readonly capacityBytes: number;
  readonly #unitBytes: number;
  readonly #owners: (Owner | undefined)[];
  readonly #bufferUnits: number;
  /** Each is allocated at its first use. */
  readonly #buffers: SharedArrayBuffer[] = [];
  #cursor = 0;

  constructor(bytesMax: number) {
    this.#unitBytes = Math.ceil(bytesMax / UNITS / ALIGNMENT_BYTES) * ALIGNMENT_BYTES;
    this.#owners = new Array(Math.floor(bytesMax / this.#unitBytes)).fill(undefined);
    this.#bufferUnits = Math.ceil(BUFFER_BYTES / this.#unitBytes);
    this.capacityBytes = this.#owners.length * this.#unitBytes;
  }

  find(length: number, isEvictable: (owner: Owner) => boolean): Vacancy<Owner> | undefined {
    const owners = this.#owners;
    const needed = Math.ceil(length / this.#unitBytes);
    if (needed > owners.length) return undefined;
    for (let step = 0, run = 0; step < owners.length + needed; step++) {
      const unit = (this.#cursor + step) % owners.length;
      const owner = owners[unit];
      if (unit % this.#bufferUnits === 0) run = 0;
      run = owner === undefined || isEvictable(owner) ? run + 1 : 0;
      if (run < needed) continue;
      const first = unit + 1 - needed;
      return {
        bytes: this.#view(first, length),
        displaced: new Set(owners.slice(first, unit + 1).filter((one) => one !== undefined)),
      };
    }
    return undefined;
  }

  claim(bytes: Uint8Array, owner: Owner): void {
    this.#cursor = this.#assign(bytes, owner);
  }

  free(bytes: Uint8Array): void {
    this.#assign(bytes, undefined);
  }

  #view(unit: number, length: number): Uint8Array {
    const index = Math.floor(unit / this.#bufferUnits);
    const base = index * this.#bufferUnits;
    const units = Math.min(this.#bufferUnits, this.#owners.length - base);
    const buffer = (this.#buffers[index] ??= new SharedArrayBuffer(units * this.#unitBytes));
    return new Uint8Array(buffer, (unit - base) * this.#unitBytes, length);
  }

  #assign({ buffer, byteOffset, length }: Uint8Array, owner: Owner | undefined): number {
    const base = this.#buffers.indexOf(buffer as SharedArrayBuffer) * this.#bufferUnits;
    const end = base + Math.ceil((byteOffset + length) / this.#unitBytes);
    this.#owners.fill(owner, base + byteOffset / this.#unitBytes, end);
    return end;
  }
}
