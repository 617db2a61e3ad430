// What a node can run: this checkout, Apache Kafka, or another checkout of Odradek.

import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rename, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { unusable } from "./command_line.ts";
import { CACHE, removeFolder, root } from "./folders.ts";
import { javaLogging, kafkaClasses, quickJava } from "./java/kafka.ts";
import { ODRADEK_COMMAND } from "./processes.ts";
import { runCommand } from "./run_command.ts";

export interface Software {
  readonly name: string;
  readonly kind: "odradek" | "kafka";
  /** Matches the output of a node that serves requests. Default: Odradek's line. */
  readonly readyLine?: RegExp;
  /** The command that takes a server.properties file. */
  server(): Promise<readonly string[]>;
  /** The equivalent of `kafka-storage`. Without it, nodes format themselves. */
  storage?(): Promise<readonly string[]>;
}

export const ODRADEK: Software = {
  name: "Odradek",
  kind: "odradek",
  server: async () => [...ODRADEK_COMMAND, "start"],
};

export const KAFKA: Software = kafkaWith({});

/** Kafka with another class path, for plugins, or other JVM options, for benchmarks. */
export function kafkaWith(options: { classes?: string; jvm?: readonly string[] }): Software {
  const java = async (main: string, jvm?: readonly string[]): Promise<string[]> => {
    const classes = options.classes ?? (await kafkaClasses());
    return ["java", ...(jvm ?? quickJava(classes)), ...javaLogging("info"), "-cp", classes, main];
  };
  return {
    name: "Kafka",
    kind: "kafka",
    readyLine: /Kafka Server started|\[KafkaServer id=\d+\] started/,
    server: () => java("kafka.Kafka", options.jvm),
    storage: () => java("kafka.tools.StorageTool"),
  };
}

export interface Checkout extends Software {
  /** Its `odradek` command. */
  readonly command: readonly string[];
}

/** `from` is an installed checkout or a commit. */
export async function checkout(from: string): Promise<Checkout> {
  const folder = await releaseCheckout(from);
  const odradek = [process.execPath, resolve(folder, "packages/cli/launcher/odradek.mjs")];
  return {
    name: "the older Odradek",
    kind: "odradek",
    command: odradek,
    server: async () => [...odradek, "start"],
    storage: async () => [...odradek, "storage"],
  };
}

/**
 * Returns the checkout's folder. `from` is a folder in which `npm ci` has run, or a commit or tag
 * of this repository, which is installed in the cache on its first use.
 */
export async function releaseCheckout(from: string): Promise<string> {
  if (existsSync(resolve(from, "node_modules/@odradek/cli"))) return resolve(from);
  const revision = ["rev-parse", "--verify", "--end-of-options", `${from}^{commit}`];
  const commit = await git(revision).catch(() => {
    throw unusable(
      `Invalid checkout "${from}": expected a clone in which npm ci has run, or a commit of this ` +
        "repository. In a shallow clone, first run git fetch --unshallow",
    );
  });
  const folder = join(CACHE, `checkout-${commit}`);
  if (!existsSync(folder)) await install(commit, folder);
  return folder;
}

/** The folder appears only when it is complete. */
async function install(commit: string, folder: string): Promise<void> {
  console.log(`Installing commit ${commit.slice(0, 8)} in ${folder}`);
  await mkdir(CACHE, { recursive: true });
  const cwd = await mkdtemp(`${folder}.partial-`);
  try {
    const archive = join(cwd, "source.tar");
    await git(["archive", "--output", archive, commit]);
    await runCommand("tar", ["-xf", archive], { cwd });
    await rm(archive);
    await runCommand("npm", ["ci", "--omit=dev", "--ignore-scripts"], { cwd });
    await rename(cwd, folder).catch((error: unknown) => {
      // A concurrent task may have installed the same commit.
      if (!existsSync(folder)) throw error;
    });
  } finally {
    await removeFolder(cwd);
  }
}

async function git(args: readonly string[]): Promise<string> {
  return (await runCommand("git", args, { cwd: root })).trim();
}

/** Parses the value of a flag such as `--of`. */
export function softwareOf(flag = "ours"): Software {
  if (flag === "ours" || flag === "kafka") return flag === "ours" ? ODRADEK : KAFKA;
  throw unusable(`Invalid broker "${flag}": expected ours or kafka`);
}
