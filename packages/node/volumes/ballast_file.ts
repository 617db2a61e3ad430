// Creates and deletes the ballast file of a directory; see `log/disk/ballast.ts`.

import { Fault, type Files } from "@odradek/base";
import { BALLAST_FILE } from "@odradek/log/directories/mod";
import { isTooFullToStart } from "./reserve.ts";

/** The size of the ballast; 0 if there is none. */
export async function ballastSize(files: Files, directory: string): Promise<number> {
  try {
    const file = await files.open(`${directory}/${BALLAST_FILE}`);
    const { size } = file;
    await file.close();
    return size;
  } catch (error) {
    if (error instanceof Fault) return 0;
    throw error;
  }
}

export async function writeBallast(files: Files, directory: string, bytes: number): Promise<void> {
  try {
    // The file system allocates the space without a sync, and a lost ballast is written again.
    const path = `${directory}/${BALLAST_FILE}`;
    await files.writeWhole(path, incompressible(bytes), { isSynced: false });
  } catch (error) {
    await deleteBallast(files, directory);
    throw error;
  }
}

export async function deleteBallast(files: Files, directory: string): Promise<void> {
  await files.remove(`${directory}/${BALLAST_FILE}`);
}

/** Called before a start writes anything. */
export async function makeSpaceForStart(files: Files, directory: string): Promise<void> {
  if (isTooFullToStart(await files.space(directory))) await deleteBallast(files, directory);
}

/** Zeros would occupy no space on a file system that compresses. The generator is xorshift32. */
function incompressible(bytes: number): Uint8Array {
  const words = new Int32Array(Math.ceil(bytes / 4));
  for (let i = 0, word = 1; i < words.length; i++) {
    word ^= word << 13;
    word ^= word >>> 17;
    word ^= word << 5;
    words[i] = word;
  }
  return new Uint8Array(words.buffer, 0, bytes);
}
