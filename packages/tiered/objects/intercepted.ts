// Wraps every request to an object store, to limit, count or cancel it.

import type { Objects } from "./objects.ts";

export type StoreOperation = "put" | "get" | "list" | "delete";

export type Interceptor = <Result>(
  operation: StoreOperation,
  send: () => Promise<Result>,
) => Promise<Result>;

export function intercepted(objects: Objects, around: Interceptor): Objects {
  return {
    put: (key, bytes) => around("put", () => objects.put(key, bytes)),
    beginUpload: async (key) => {
      const upload = await around("put", () => objects.beginUpload(key));
      return {
        putPart: (part) => around("put", () => upload.putPart(part)),
        complete: () => around("put", () => upload.complete()),
      };
    },
    abortUploads: (key) => around("delete", () => objects.abortUploads(key)),
    get: (key, position, target) => around("get", () => objects.get(key, position, target)),
    list: (prefix, token) => around("list", () => objects.list(prefix, token)),
    delete: (key) => around("delete", () => objects.delete(key)),
    close: () => objects.close(),
  };
}

/** Once the signal has aborted, new requests reject with its reason. */
export function cancellable(objects: Objects, signal: AbortSignal): Objects {
  return intercepted(objects, (_, send) =>
    signal.aborted ? Promise.reject(signal.reason) : send(),
  );
}
