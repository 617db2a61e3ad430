// Allocates contiguous ranges of one shared buffer. The search continues after the last
// allocation, so the oldest ranges are replaced first. Nothing here waits for a garbage collection.

const UNITS = 4096;
const ALIGNMENT_BYTES = 64;

export interface Vacancy<Owner> {
  readonly bytes: Uint8Array;
  /** The owners that must be freed before the range is claimed. */
  readonly displaced: ReadonlySet<Owner>;
}

export class Arena<Owner> {
  readonly capacityBytes: number;
  readonly #unitBytes: number;
  readonly #owners: (Owner | undefined)[];
  #memory: SharedArrayBuffer | undefined;
  #cursor = 0;

  constructor(bytesMax: number) {
    this.#unitBytes = Math.ceil(bytesMax / UNITS / ALIGNMENT_BYTES) * ALIGNMENT_BYTES;
    this.#owners = new Array(Math.floor(bytesMax / this.#unitBytes)).fill(undefined);
    this.capacityBytes = this.#owners.length * this.#unitBytes;
  }

  find(length: number, isEvictable: (owner: Owner) => boolean): Vacancy<Owner> | undefined {
    const owners = this.#owners;
    const needed = Math.ceil(length / this.#unitBytes);
    if (needed > owners.length) return undefined;
    for (let step = 0, run = 0; step < owners.length + needed; step++) {
      const unit = (this.#cursor + step) % owners.length;
      const owner = owners[unit];
      if (unit === 0) run = 0;
      run = owner === undefined || isEvictable(owner) ? run + 1 : 0;
      if (run < needed) continue;
      const first = unit + 1 - needed;
      this.#memory ??= new SharedArrayBuffer(this.capacityBytes);
      return {
        bytes: new Uint8Array(this.#memory, first * this.#unitBytes, length),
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

  #assign({ byteOffset, length }: Uint8Array, owner: Owner | undefined): number {
    const end = Math.ceil((byteOffset + length) / this.#unitBytes);
    this.#owners.fill(owner, byteOffset / this.#unitBytes, end);
    return end;
  }
}
