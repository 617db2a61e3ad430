// The services of docker-compose.yml and docker-compose.secure.yml, merged as Compose merges them,
// with a folder for each volume. Needs no Docker.

import { execFile } from "node:child_process";
import { mkdir, readFile, symlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { parse } from "yaml";
import { root } from "../harness/folders.ts";

export interface ComposeService {
  readonly image?: string;
  readonly profiles?: readonly string[];
  readonly command?: readonly string[];
  readonly environment?: Readonly<Record<string, string | number | null>>;
  /** `host:published:target` */
  readonly ports?: readonly string[];
  /** `source:target`, optionally followed by `:ro`. */
  readonly volumes?: readonly string[];
}

export interface ComposeFile {
  readonly services: Readonly<Record<string, ComposeService>>;
  readonly volumes: Readonly<Record<string, null>>;
}

export async function readYaml<Content>(path: string): Promise<Content> {
  return parse(await readFile(join(root, path), "utf8"), { merge: true }) as Content;
}

export async function readSecuredCompose(): Promise<ComposeFile> {
  const base = await readYaml<ComposeFile>("docker-compose.yml");
  const secure = await readYaml<ComposeFile>("docker-compose.secure.yml");
  const services = { ...base.services };
  for (const [name, added] of Object.entries(secure.services)) {
    const service = services[name];
    services[name] = {
      ...service,
      ...added,
      environment: { ...service?.environment, ...added.environment },
      volumes: [...(service?.volumes ?? []), ...(added.volumes ?? [])],
    };
  }
  return { services, volumes: { ...base.volumes, ...secure.volumes } };
}

/**
 * Creates the service's file system in `folder/containers/NAME`, and returns that path. Each mount
 * point is a link to `folder/volumes/VOLUME`. Bind mounts are left out.
 */
export async function mountVolumes(
  name: string,
  { volumes = [] }: ComposeService,
  folder: string,
): Promise<string> {
  const container = join(folder, "containers", name);
  for (const [source = "", target = ""] of volumes.map((volume) => volume.split(":"))) {
    if (source.startsWith(".")) continue;
    await mkdir(join(folder, "volumes", source), { recursive: true });
    await mkdir(dirname(join(container, target)), { recursive: true });
    await symlink(join(folder, "volumes", source), join(container, target));
  }
  return container;
}

/** Runs the command of the service `secrets` in the file system that `mountVolumes` has created. */
export async function runSecrets(service: ComposeService, container: string): Promise<void> {
  const [script = "", ...args] = service.command ?? [];
  const { VOLUMES: volumes, CONTROLLERS: controllers = "" } = service.environment ?? {};
  await promisify(execFile)(script.replace("/etc/kafka/docker", join(root, "docker")), args, {
    env: {
      PATH: [join(root, "bin"), dirname(process.execPath), process.env["PATH"]].join(":"),
      SECRETS: join(container, "/etc/kafka/secrets"),
      VOLUMES: volumes === undefined ? "" : join(container, String(volumes)),
      CONTROLLERS: String(controllers),
    },
  });
}
