// The Kubernetes cluster of a check. Either the one in KUBECONFIG, or a local one with three nodes
// in the zones a, b and c, whose pods are processes of this machine.

import { spawnSync } from "node:child_process";
import { constants, rmSync } from "node:fs";
import { access, readFile } from "node:fs/promises";
import { delimiter, join, resolve } from "node:path";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { runCommand } from "../harness/run_command.ts";
import { makeImage } from "./image.ts";

/** The program that runs a local cluster; test/README.md describes its commands. */
const TOOL = process.env["ODRADEK_TEST_KUBERNETES"] ?? "";
/** The number of consecutive ports that the API server and its backends use. */
const PORTS = 4;
/** Within these it has to be possible to delete what a check has made. */
const DELETED_S_MAX = 120;
/** The cluster's processes do not end with the one that has started them. */
const SIGNALS = ["SIGINT", "SIGTERM"] as const;
const INTERRUPTED = 130;

export interface ClusterOptions {
  /** The folder of a cluster that others use too: it is left running. One of its own if absent. */
  readonly folder?: string | undefined;
}

/**
 * The image repository for the cluster in KUBECONFIG; undefined selects a local cluster. KUBECONFIG
 * alone does not select a cluster, because it often points at one that is in real use.
 */
export function externalImage(): string | undefined {
  return process.env["ODRADEK_TEST_IMAGE"] || undefined;
}

export class Cluster implements AsyncDisposable {
  /** Empty for the cluster in KUBECONFIG. */
  readonly folder: string;
  /** Makes any program find the cluster, and `kubectl`. */
  readonly environment: Readonly<Record<string, string>>;
  readonly #isOwn: boolean;
  readonly #interrupt = (): void => {
    spawnSync(TOOL, ["stop", this.folder]);
    rmSync(this.folder, { recursive: true, force: true });
    process.exit(INTERRUPTED);
  };

  private constructor(folder: string, isOwn: boolean, environment: Cluster["environment"]) {
    this.folder = folder;
    this.#isOwn = isOwn;
    this.environment = environment;
    if (isOwn) for (const signal of SIGNALS) process.once(signal, this.#interrupt);
  }

  /** The first start on a machine builds Kubernetes, which may take an hour. */
  static async start({ folder }: ClusterOptions = {}): Promise<Cluster> {
    if (externalImage() !== undefined) return Cluster.#fromKubeconfig(folder);
    await access(TOOL, constants.X_OK).catch(() => {
      throw new Error(
        "Needs Kubernetes: set KUBECONFIG, and ODRADEK_TEST_IMAGE to an image repository that " +
          "its cluster can pull from; or ODRADEK_TEST_KUBERNETES (see test/README.md)",
      );
    });
    const isOwn = folder === undefined;
    const at = isOwn ? await temporaryFolder("kubernetes") : resolve(folder);
    const port = isOwn ? { PORT: String(await freePorts(PORTS)) } : {};
    try {
      const kubeconfig = (await runCommand(TOOL, ["start", at], { env: port })).trim();
      const programs = (await runCommand(TOOL, ["bin"])).trim();
      const path = `${programs}${delimiter}${process.env["PATH"]}`;
      return new Cluster(at, isOwn, { KUBECONFIG: kubeconfig, PATH: path });
    } catch (error) {
      if (isOwn) await end(at);
      throw error;
    }
  }

  static #fromKubeconfig(folder: string | undefined): Cluster {
    const { KUBECONFIG, PATH = "" } = process.env;
    if (!KUBECONFIG) throw new Error("ODRADEK_TEST_IMAGE is set, but KUBECONFIG is not: set both");
    if (folder) throw new Error("--cluster selects a local cluster: unset ODRADEK_TEST_IMAGE");
    return new Cluster("", false, { KUBECONFIG, PATH });
  }

  /** Returns the repository of the nodes' image. For a local cluster it builds the image `name`. */
  async nodeImage(name: string): Promise<string> {
    const external = externalImage();
    if (external === undefined) await makeImage(this.imageFolder(name));
    return external ?? name;
  }

  /** A folder there is an image: `makeImage` fills it. */
  imageFolder(name: string): string {
    return join(this.folder, "images", name);
  }

  /** By their full names, the addresses of services and of the pods that they name. */
  async hosts(): Promise<ReadonlyMap<string, string>> {
    const lines = (await readFile(join(this.folder, "hosts"), "utf8")).split("\n");
    return new Map(
      lines
        .filter((line) => line !== "")
        .map((line) => {
          const [address = "", name = ""] = line.split(" ");
          return [name, address];
        }),
    );
  }

  /** A new one; all that is in it ends with it. */
  async namespace(name: string): Promise<Namespace> {
    await this.run("kubectl", ["create", "namespace", name]);
    return new Namespace(this, name);
  }

  /** Runs `kubectl`, `helm` or another program that finds the cluster by KUBECONFIG. */
  async run(program: string, args: readonly string[], input = ""): Promise<string> {
    return await runCommand(program, args, { env: this.environment, input });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#isOwn) return;
    for (const signal of SIGNALS) process.off(signal, this.#interrupt);
    await end(this.folder);
  }
}

async function end(folder: string): Promise<void> {
  await runCommand(TOOL, ["stop", folder]);
  await removeFolder(folder);
}

export class Namespace implements AsyncDisposable {
  readonly name: string;
  readonly #cluster: Cluster;

  constructor(cluster: Cluster, name: string) {
    this.#cluster = cluster;
    this.name = name;
  }

  async kubectl(args: readonly string[], input = ""): Promise<string> {
    return await this.#cluster.run("kubectl", ["--namespace", this.name, ...args], input);
  }

  async helm(...args: readonly string[]): Promise<string> {
    return await this.#cluster.run("helm", ["--namespace", this.name, ...args]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const limit = `--timeout=${DELETED_S_MAX}s`;
    await this.#cluster.run("kubectl", ["delete", "namespace", this.name, limit]);
  }
}

/**
 * Says what to do if `helm` is not on the path; undefined if it is. `kubectl` comes with the
 * cluster.
 */
export async function helmMissing(): Promise<string | undefined> {
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  const found = await Promise.all(
    folders.map((folder) =>
      access(join(folder, "helm"), constants.X_OK).then(
        () => true,
        () => false,
      ),
    ),
  );
  if (found.includes(true)) return undefined;
  return "helm is not on the PATH: https://helm.sh/docs/intro/install says how to get it";
}
