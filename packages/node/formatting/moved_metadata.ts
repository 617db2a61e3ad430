// The metadata log when its directory has changed: by `metadata.log.dir`, or since another one of
// `log.dirs` is the first now. A node that began with an empty log would have forgotten how it has
// voted, and the only controller of a cluster all topics.

import { Fault, type Files, METADATA_TOPIC } from "@odradek/base";
import { isCopiedDirectory, renewCopyMark } from "@odradek/log/directories/mod";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { directoriesOf, hasMetadata } from "./identities.ts";

const PART_BYTES = 1024 * 1024;

type Node = Pick<NodeConfig, "logDirs" | "metadataLogDir" | "quorum" | "roles">;

/**
 * The directory from which the metadata log has to be moved; undefined: it is in its place, or the
 * node gets it from the quorum. `isAlone`: there is no other controller. Throws Fault
 * "configuration" for a quorum that knows this voter by its directory id.
 */
export async function formerMetadataDir(
  node: Node,
  { files, isAlone }: { readonly files: Files; readonly isAlone: boolean },
): Promise<string | undefined> {
  const { metadataLogDir, quorum, roles } = node;
  if (await hasMetadata(files, metadataLogDir)) return undefined;
  for (const path of directoriesOf(node)) {
    if (!(await hasMetadata(files, path))) continue;
    if (quorum.kind === "static") {
      // With an empty log, a voter of an upgraded quorum would act as a static voter again.
      if (!roles.controller || (await isStaticQuorum(files, path))) return path;
    } else if (!isAlone) return undefined;
    throw new Fault(
      "configuration",
      `Cannot start with an empty metadata log in "${metadataLogDir}": this node's metadata ` +
        `log is in "${path}", and a dynamic quorum identifies a voter by that directory's id; ` +
        `set metadata.log.dir=${path}`,
    );
  }
  return undefined;
}

/** The log decides: `controller.quorum.voters` may predate an upgrade of kraft.version. */
async function isStaticQuorum(files: Files, path: string): Promise<boolean> {
  const { storedImage } = await import("./stored_image.ts");
  try {
    return (await storedImage(files, path)).kraftVersion === 0;
  } catch (cause) {
    if (!(cause instanceof Fault || cause instanceof Malformed)) throw cause;
    const what = `Cannot move the metadata log in "${path}": ${cause.message}`;
    throw new Fault("configuration", `${what}; set metadata.log.dir=${path}`, { cause });
  }
}

/** Copies the log, since the disks may differ, and then removes the old one. */
export async function moveMetadata(files: Files, from: string, to: string): Promise<void> {
  const [old, target] = [from, to].map((path) => `${path}/${METADATA_TOPIC}-0`) as [string, string];
  const part = `${target}.part`;
  await files.remove(part);
  await files.makeDirectory(part);
  for (const { name, kind, size } of (await files.list(old)) ?? []) {
    if (kind === "file") await copy(files, { from: `${old}/${name}`, to: `${part}/${name}`, size });
  }
  // The voter would otherwise take its own copy for a restored backup, and withhold its vote.
  if (!(await isCopiedDirectory(files, old))) await renewCopyMark(files, part);
  await files.syncDirectory(part);
  await files.remove(target);
  await files.rename(part, target);
  await files.syncDirectory(to);
  await files.remove(old);
}

async function copy(
  files: Files,
  { from, to, size }: { readonly from: string; readonly to: string; readonly size: number },
): Promise<void> {
  const source = await files.open(from);
  const target = await files.open(to, { create: true });
  try {
    for (let at = 0; at < size; at += PART_BYTES) {
      target.write([await source.read(at, Math.min(PART_BYTES, size - at))], at);
    }
    await target.sync();
  } finally {
    await target.close();
    await source.close();
  }
}
