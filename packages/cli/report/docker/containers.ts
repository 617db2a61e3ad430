// Which containers belong to a cluster, and what a report tells of them. Pure.

import type { ToldContainer } from "@odradek/operations/diagnosis/facts/containers";
import type { InspectedContainer } from "./docker.ts";

export interface ClusterPlaces {
  /** Ports of this machine at which a node answers for the cluster. */
  readonly answering: readonly number[];
  /** Ports of this machine at which no node does. */
  readonly silent: readonly number[];
  /** Log directories that are read without their nodes. */
  readonly directories: readonly string[];
}

const PROJECT = "com.docker.compose.project";

/**
 * Containers that have one of the places, with all others of their compose projects. What has ended
 * counts only where no node answers: it may have had the same port long ago.
 */
export function containersAt(
  all: readonly InspectedContainer[],
  { answering, silent, directories }: ClusterPlaces,
): readonly InspectedContainer[] {
  const isRunning = ({ State }: InspectedContainer): boolean => State.Running;
  const having = (port: number) => all.filter((one) => hasPort(one, port));
  const found = new Set([
    ...answering.flatMap((port) => having(port).filter(isRunning)),
    ...silent.flatMap((port) => {
      const some = having(port).toSorted((a, b) =>
        a.State.FinishedAt < b.State.FinishedAt ? 1 : -1,
      );
      const running = some.filter(isRunning);
      return running.length > 0 ? running : some.slice(0, 1);
    }),
    ...all.filter(({ Mounts }) =>
      Mounts?.some(({ Source = "" }) => directories.some((one) => isWithin(one, Source))),
    ),
  ]);
  const projects = new Set([...found].flatMap((one) => labelOf(one, PROJECT) ?? []));
  return all.filter((one) => found.has(one) || projects.has(labelOf(one, PROJECT) ?? ""));
}

function hasPort(container: InspectedContainer, port: number): boolean {
  const { HostConfig, NetworkSettings, Config } = container;
  if (HostConfig.NetworkMode === "host") {
    const texts = [...(Config.Env ?? []), ...(Config.Cmd ?? [])];
    return texts.some((text) => new RegExp(`:${port}\\b`).test(text));
  }
  return [HostConfig.PortBindings, NetworkSettings?.Ports]
    .flatMap((ports) => Object.values(ports ?? {}))
    .some((bindings) => bindings?.some(({ HostPort }) => HostPort === `${port}`));
}

function isWithin(directory: string, source: string): boolean {
  return source.length > 1 && `${directory}/`.startsWith(`${source}/`);
}

function labelOf({ Config }: InspectedContainer, name: string): string | undefined {
  return Config.Labels?.[name];
}

/** Matches the commands of Kafka's image, this project's and similar ones. */
const NODE_COMMAND = /kafka\S*\/run(\.sh)?\b|kafka-server-start|odradek(\.mjs)? start\b/;
const NODE_VARIABLE = /^KAFKA_(CFG_)?(PROCESS_ROLES|LISTENERS|ADVERTISED_LISTENERS|NODE_ID)=/;
const SETTING = /^(KAFKA_|ODRADEK_|CLUSTER_ID=|NODE_OPTIONS=)/;
/** Docker keeps the last outputs of health checks, which may be long. */
const OUTPUT_LENGTH_MAX = 500;

export function toldContainer(container: InspectedContainer): ToldContainer {
  const { Name, Config, State, HostConfig, NetworkSettings, Mounts, RestartCount } = container;
  const environment = Config.Env ?? [];
  const command = [...(Config.Entrypoint ?? []), ...(Config.Cmd ?? [])].join(" ");
  const isNode = NODE_COMMAND.test(command) || environment.some((one) => NODE_VARIABLE.test(one));
  const { Health: health } = State;
  return {
    name: Name.replace(/^\//, ""),
    project: labelOf(container, PROJECT),
    service: labelOf(container, "com.docker.compose.service"),
    image: Config.Image ?? "",
    isNode,
    status: State.Status,
    exitCode: State.ExitCode,
    isOutOfMemory: State.OOMKilled === true,
    error: State.Error || undefined,
    startedAt: State.StartedAt,
    finishedAt: State.FinishedAt,
    restarts: RestartCount ?? 0,
    restartPolicy: HostConfig.RestartPolicy?.Name || undefined,
    health: health && {
      status: health.Status,
      failures: health.FailingStreak,
      lastOutput: (health.Log?.at(-1)?.Output ?? "").trim().slice(0, OUTPUT_LENGTH_MAX),
    },
    memoryLimitBytes: HostConfig.Memory || undefined,
    cpuLimit: HostConfig.NanoCpus ? HostConfig.NanoCpus / 1e9 : undefined,
    ports: portTexts(NetworkSettings?.Ports ?? {}, HostConfig.PortBindings ?? {}),
    mounts: (Mounts ?? []).map((one) => `${one.Source ?? ""}:${one.Destination}`),
    environment: isNode ? environment.filter((one) => SETTING.test(one)) : [],
  };
}

type Ports = NonNullable<InspectedContainer["HostConfig"]["PortBindings"]>;

/** As they are, else as they would be if it ran. */
function portTexts(bound: Ports, wanted: Ports): string[] {
  const texts = (ports: Ports): string[] =>
    Object.entries(ports).flatMap(([inside, bindings]) =>
      (bindings ?? []).map(({ HostIp, HostPort }) => `${HostIp}:${HostPort}->${inside}`),
    );
  const own = texts(bound);
  return own.length > 0 ? own : texts(wanted);
}

/** Absolute paths of the files that compose has made it from; empty for others. */
export function composeFiles(container: InspectedContainer): {
  readonly folder: string;
  readonly files: readonly string[];
} {
  const files = labelOf(container, `${PROJECT}.config_files`) ?? "";
  return {
    folder: labelOf(container, `${PROJECT}.working_dir`) ?? "/",
    files: files.split(",").filter((file) => file !== ""),
  };
}
