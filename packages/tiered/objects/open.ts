// Selects the driver of an object store. The AWS SDK is loaded only for S3.

import { FolderObjects } from "./folder.ts";
import type { Objects } from "./objects.ts";
import type { S3Options } from "./s3_client.ts";

export type StoreOptions =
  | { readonly kind: "folder"; readonly root: string; readonly configPrefix?: string }
  | ({ readonly kind: "s3" } & S3Options);

/** Sends no request. */
export async function openObjects(options: StoreOptions): Promise<Objects> {
  if (options.kind === "folder")
    return new FolderObjects(options.root, undefined, options.configPrefix);
  const { S3Objects } = await import("./s3.ts");
  return new S3Objects(options);
}
