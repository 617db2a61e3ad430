// Installs each peer into a folder of its own, and runs its comparison. A peer that cannot be
// installed has failed.

import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { unusable, wholeNumber } from "../harness/command_line.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";

export interface PeerRun {
  /** Where the peer is installed. */
  readonly folder: string;
  /** How many cases to generate, and the seed of the first. */
  readonly count: number;
  readonly seed: number;
}

/** Another implementation that ours is compared with. */
export interface LibraryPeer {
  readonly name: string;
  install?(folder: string): Promise<void>;
  /** Returns a summary of what agreed. Throws at a difference. */
  check(run: PeerRun): Promise<string>;
}

/** Runs the peers that the command line names, or all. Returns the exit status. */
export async function runPeers(all: readonly LibraryPeer[], defaultCount: number): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      count: { type: "string", default: `${defaultCount}` },
      seed: { type: "string", default: "1" },
      /** Keeps the installations for the next run. */
      keep: { type: "string" },
    },
  });
  const count = wholeNumber("--count", values.count, 1);
  const seed = wholeNumber("--seed", values.seed, 0);
  const peers = positionals.length === 0 ? all : positionals.map((name) => peerNamed(all, name));
  const home = resolve(values.keep ?? (await temporaryFolder("peers")));
  let failed = 0;
  for (const peer of peers) {
    try {
      const folder = join(home, peer.name);
      await installOnce(peer, folder);
      console.log(`ok   ${peer.name}: ${await peer.check({ folder, count, seed })}`);
    } catch (error) {
      failed++;
      console.log(`FAIL ${peer.name}: ${reason(error)}`);
    }
  }
  if (values.keep === undefined) await removeFolder(home);
  console.log(`${peers.length - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

function peerNamed(all: readonly LibraryPeer[], name: string): LibraryPeer {
  const peer = all.find((one) => one.name === name);
  if (peer !== undefined) return peer;
  throw unusable(`Invalid peer ${name}: expected ${all.map((one) => one.name).join(", ")}`);
}

async function installOnce(peer: LibraryPeer, folder: string): Promise<void> {
  const marker = join(folder, "installed");
  if (existsSync(marker)) return;
  await mkdir(folder, { recursive: true });
  await peer.install?.(folder);
  await writeFile(marker, "");
}
