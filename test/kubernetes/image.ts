// The image as a folder, for pods that are processes of this machine: the Dockerfile's last stage,
// carried out over this machine's files, which stand for the base image. Each pod copies the
// folder, so the libraries in it are links to those of the checkout.

import { chmod, cp, mkdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { build } from "../../scripts/packaging/build.ts";
import { removeFolder, root, temporaryFolder } from "../harness/folders.ts";
import { runCommand } from "../harness/run_command.ts";
import { quote, readLastStage, type Stage } from "../compose/dockerfile.ts";

const LAUNCHER = "/opt/odradek/node_modules/@odradek/cli/launcher/odradek.mjs";
const IMAGE_NODE = "/usr/local/bin/node";

interface Manifest {
  readonly bin?: Readonly<Record<string, string>>;
  readonly dependencies: Readonly<Record<string, string>>;
}

/** Builds the packages first. What was in the folder goes. */
export async function makeImage(folder: string): Promise<void> {
  if (process.getuid?.() !== 0) {
    throw new Error("Only root can make the image as a folder: that takes mounts");
  }
  await build();
  const stage = readLastStage(await readFile(join(root, "Dockerfile"), "utf8"));
  const work = await temporaryFolder("image");
  try {
    const made = join(work, "build");
    await stageBuilt(made);
    const base = join(work, "base");
    await stageBase(base, stage);
    const script = join(work, "script");
    await writeFile(script, overMachine(stage.script));
    const mounted = join(work, "mounted");
    await mkdir(mounted);
    await runCommand("unshare", ["--mount", "--pid", "--fork", "sh", script], {
      env: { CONTEXT: root, BUILD: made, BASE: base, WORK: mounted, TO: `${folder}.new` },
    });
    await rm(folder, { recursive: true, force: true });
    await runCommand("mv", [`${folder}.new`, folder]);
  } finally {
    await removeFolder(work);
  }
}

/** What the Dockerfile's first stage leaves: the packages as published, and the commands. */
async function stageBuilt(to: string): Promise<void> {
  const modules = join(to, "build", "node_modules");
  await cp(join(root, "dist", "package", "node_modules"), modules, { recursive: true });
  await cp(join(root, "dist", "image"), join(to, "build", "dist", "image"), { recursive: true });
  const { dependencies } = await manifestOf(root);
  for (const name of Object.keys(dependencies)) {
    const link = join(modules, name);
    await mkdir(dirname(link), { recursive: true });
    await symlink(join(root, "node_modules", name), link);
  }
  const commands = join(to, "opt", "kafka", "bin");
  await mkdir(commands, { recursive: true });
  for (const name of await commandNames()) await symlink(LAUNCHER, join(commands, name));
}

/**
 * What the base image has and this machine has not: its Node, and the variables of the image for
 * commands that are run in a container later.
 */
async function stageBase(to: string, { entrypoint, variables }: Stage): Promise<void> {
  const programs = join(to, "usr", "local", "bin");
  await mkdir(programs, { recursive: true });
  // The image lies over this machine's files, so a link would hide the file that it points to.
  if (process.execPath !== IMAGE_NODE) await symlink(process.execPath, join(to, IMAGE_NODE));
  const run = `#!/bin/sh\n${variables}exec "/opt/kafka/bin/\${0##*/}" "$@"\n`;
  const files = [
    [join(to, "entrypoint"), entrypoint],
    [join(programs, "odradek"), run],
  ] as const;
  for (const [path, text] of files) {
    await writeFile(path, text);
    await chmod(path, 0o755);
  }
  for (const name of await commandNames()) {
    if (name !== "odradek") await symlink("odradek", join(programs, name));
  }
}

async function commandNames(): Promise<readonly string[]> {
  return Object.keys((await manifestOf(join(root, "packages", "cli"))).bin ?? {});
}

async function manifestOf(folder: string): Promise<Manifest> {
  return JSON.parse(await readFile(join(folder, "package.json"), "utf8")) as Manifest;
}

/** Keeps in `$TO` only what the script has changed. The mounts end with the process. */
function overMachine(script: string): string {
  return `set -e
umask 022
mount --make-rprivate /
mount -t tmpfs none "$WORK"
mkdir "$WORK/new" "$WORK/work" "$WORK/all"
cp -a "$BASE/." "$WORK/new"
chmod 755 "$WORK/new"
mount -t overlay overlay -o "lowerdir=/,upperdir=$WORK/new,workdir=$WORK/work" "$WORK/all"
cd "$WORK/all"
mount -t proc proc proc
mount --rbind /dev dev
sh -c ${quote(script)}
rm -rf "$TO"
mkdir -p "$TO"
cp -a --no-preserve=xattr "$WORK/new/." "$TO"
rm -rf "$TO/tmp" "$TO/dev" "$TO/proc"
`;
}
