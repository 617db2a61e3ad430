// Writes the manifests of one term, without conditional writes. A writer publishes and then lists;
// its successor writes a fence and then lists. So either the successor finds the manifest, or the
// writer finds the fence, and does not treat its manifest as confirmed.

import { StorageError } from "../failure.ts";
import { FENCE_SEQUENCE, leaderEpochOf, manifestKey, type Term } from "../format/keys.ts";
import {
  type ListedManifest,
  listManifests,
  type ManifestCodec,
  readNewest,
  type StoredLog,
} from "../format/stored_log.ts";

export class FencedManifest<Manifest> {
  readonly term: Term;
  readonly #log: StoredLog;
  readonly #codec: ManifestCodec<Manifest>;
  #sequence = FENCE_SEQUENCE;
  #confirmed: Manifest | undefined;
  #superseded: string[] = [];

  constructor(log: StoredLog, term: Term, codec: ManifestCodec<Manifest>) {
    this.#codec = codec;
    this.#log = log;
    this.term = term;
  }

  /** Every later writer starts from this manifest, or from one that was derived from it. */
  get confirmed(): Manifest | undefined {
    return this.#confirmed;
  }

  /** Whether a manifest was sent. From then on, any failure must end the term. */
  get hasPublished(): boolean {
    return this.#sequence > FENCE_SEQUENCE;
  }

  /** Takes over the newest manifest. Returns whether the partition had a writer before. */
  async open(): Promise<boolean> {
    await this.#writeFence();
    const { manifest, listed } = await readNewest(this.#log, this.#codec);
    this.#checkHighest(listed);
    this.#checkUnused(listed);
    // Otherwise a predecessor's late manifest could become the newest, and name swept segments.
    await this.publish(manifest);
    return listed.some(({ term }) => term !== this.term);
  }

  /** Like `open`, but publishes a manifest that is built after the fence. */
  async replace(build: () => Promise<Manifest>): Promise<Manifest> {
    const rebuilt = await this.#writeFence().then(build);
    await this.publish(rebuilt);
    return rebuilt;
  }

  /** Calls must not overlap. */
  async publish(manifest: Manifest): Promise<void> {
    const key = this.#key(++this.#sequence);
    const bytes = this.#codec.encode(manifest);
    // A manifest that cannot be read back would make the whole remote log unreadable.
    this.#codec.decode(key, bytes);
    await this.#log.objects.put(key, bytes);
    await this.#confirm(key);
    this.#confirmed = manifest;
  }

  /** The keys below the confirmed manifest. The next confirmation finds those that remain. */
  takeSuperseded(): string[] {
    return this.#superseded.splice(0);
  }

  #writeFence(): Promise<void> {
    return this.#log.objects.put(this.#key(FENCE_SEQUENCE), new Uint8Array(0));
  }

  async #confirm(key: string): Promise<void> {
    const listed = await listManifests(this.#log);
    this.#checkHighest(listed);
    const keys = listed.map((one) => one.key);
    if (!keys.includes(key)) {
      const cause = "it was deleted, or the store's listings are not strongly consistent";
      throw new StorageError("unavailable", `The new manifest "${key}" is not listed: ${cause}`);
    }
    this.#superseded = keys.filter((other) => other < key);
  }

  #checkHighest(listed: readonly ListedManifest[]): void {
    const higher = listed.findLast(({ term }) => term > this.term);
    if (higher === undefined) return;
    const message = `Another writer has taken over the remote log with "${higher.key}"`;
    throw new StorageError("fenced", message, leaderEpochOf(higher.term));
  }

  /**
   * After a rollback, a broker has its earlier epochs again. The manifests of that time would sort
   * above this writer's, so it must take another term.
   */
  #checkUnused(listed: readonly ListedManifest[]): void {
    const fence = this.#key(FENCE_SEQUENCE);
    const used = listed.findLast(({ term, key }) => term === this.term && key !== fence);
    if (used === undefined) return;
    throw new StorageError("not leading", `An earlier writer has used the term of "${used.key}"`);
  }

  #key(sequence: number): string {
    return manifestKey(this.#log.prefix, { term: this.term, sequence });
  }
}
