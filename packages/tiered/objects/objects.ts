// The port of an object store. It has no conditional writes, because some stores ignore them.

export interface ListedObject {
  readonly key: string;
  readonly sizeBytes: number;
  /** Set if the object is in an archive, from which it must be restored before it can be read. */
  readonly isArchived?: true;
}

export interface ListingPage {
  /** It may be empty although more pages follow. */
  readonly objects: readonly ListedObject[];
  /** The token of the next page; undefined on the last. */
  readonly next: string | undefined;
}

export interface UploadPart {
  /** From 0. */
  readonly index: number;
  readonly position: number;
  readonly bytes: Uint8Array;
}

/** An object that is written in parts, in any order, and is invisible until it is complete. */
export interface MultipartUpload {
  putPart(part: UploadPart): Promise<void>;
  complete(): Promise<void>;
}

/**
 * Reads and listings see every write that has succeeded. A write that fails may still take effect,
 * at any later time. Calls reject with StorageError "unavailable" unless stated otherwise. The
 * caller may reuse its arrays once a call has settled.
 */
export interface Objects {
  /** Writes an object atomically and durably. */
  put(key: string, bytes: Uint8Array): Promise<void>;
  beginUpload(key: string): Promise<MultipartUpload>;
  /** Discards the unfinished uploads of a key. MinIO cannot list them by prefix. */
  abortUploads(key: string): Promise<void>;
  /**
   * Fills `target`, which is not empty. Rejects with "missing", also for an archived object, or
   * with "corrupt" if the object is short.
   */
  get(key: string, position: number, target: Uint8Array): Promise<void>;
  /** Lists all keys under a prefix that ends with "/". The keys of one folder ascend. */
  list(prefix: string, token?: string): Promise<ListingPage>;
  /** Succeeds if the object does not exist. */
  delete(key: string): Promise<void>;
  close(): void;
}

export async function* listPages(
  objects: Objects,
  prefix: string,
): AsyncGenerator<readonly ListedObject[]> {
  let token: string | undefined;
  do {
    const page = await objects.list(prefix, token);
    yield page.objects;
    token = page.next;
  } while (token !== undefined);
}

export async function getBytes(
  objects: Objects,
  key: string,
  { position = 0, length }: { readonly position?: number; readonly length: number },
): Promise<Uint8Array> {
  const bytes = new Uint8Array(length);
  if (length > 0) await objects.get(key, position, bytes);
  return bytes;
}
