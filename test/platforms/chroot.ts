// A cached Debian with Wine and musl, and commands that run in such a directory. Needs root.

import { existsSync } from "node:fs";
import { mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { CACHE, removeFolder } from "../harness/folders.ts";
import { runCommand } from "../harness/run_command.ts";

/** The Wine of Debian 12 cannot start Node.js 26. */
const SUITE = "trixie";

/** The mounts exist only in the command's own namespace. */
const ENTER = `set -e; top=$1 shared=$2; shift 2
  mkdir -p "$top/tmp"; mount -t tmpfs tmpfs "$top/tmp"
  for path in /dev "$shared"; do mkdir -p "$top$path"; mount --rbind "$path" "$top$path"; done
  mkdir -p "$top/proc"; mount -t proc proc "$top/proc"
  unset TMPDIR; exec unshare --root="$top" --wd="$shared" "$@"`;

/** The prefix of a command that runs in `top`, where `shared` has the same path as here. */
export function inChroot(top: string, shared: string): string[] {
  return ["unshare", "--mount", "sh", "-c", ENTER, "sh", top, shared];
}

export async function debianRoot(): Promise<string> {
  const top = join(CACHE, `wine-${SUITE}`);
  if (existsSync(top)) return top;
  console.log(`Installing Debian with Wine and musl in ${top} (first run only, several minutes)`);
  const partial = `${top}.partial`;
  await removeFolder(partial);
  await mkdir(partial, { recursive: true });
  const flags = ["--variant=minbase", "--include=wine64,musl"];
  await runCommand("unshare", ["--mount", "debootstrap", ...flags, SUITE, partial]);
  await rename(partial, top);
  return top;
}
