// What a report holds of the containers in which a cluster runs by Docker.

import { onOneLine } from "@odradek/base/texts/one_line";
import { lastLineOf, type ReportContent } from "./content.ts";
import { parsed } from "./parsed.ts";
import type { LogLine } from "./runs.ts";

export interface ToldContainer {
  readonly name: string;
  /** The Docker Compose project; absent if the container was started manually. */
  readonly project?: string | undefined;
  readonly service?: string | undefined;
  readonly image: string;
  readonly isNode: boolean;
  /** `running`, `restarting`, `exited`, … */
  readonly status: string;
  readonly exitCode: number;
  readonly isOutOfMemory: boolean;
  /** Why it could not be started. */
  readonly error?: string | undefined;
  readonly startedAt: string;
  /** When the last run finished; for a running container, the previous run. */
  readonly finishedAt: string;
  /** By Docker, after it had ended. */
  readonly restarts: number;
  readonly restartPolicy?: string | undefined;
  /** Absent: there is no health check. */
  readonly health?:
    | {
        readonly status: string;
        /** In a row. */
        readonly failures: number;
        readonly lastOutput: string;
      }
    | undefined;
  /** Absent: as much as there is. */
  readonly memoryLimitBytes?: number | undefined;
  readonly cpuLimit?: number | undefined;
  /** `127.0.0.1:9092->9092/tcp` */
  readonly ports: readonly string[];
  /** `/var/lib/docker/volumes/data/_data:/var/lib/kafka/data` */
  readonly mounts: readonly string[];
  /** Settings of a node. */
  readonly environment: readonly string[];
}

export interface ContainerFacts extends ToldContainer {
  /** The last line of its log, if that is an error or no line of a node. */
  readonly lastWords?: string;
}

export const CONTAINERS = "docker/containers.json";

export function containerLog(name: string): string {
  return `docker/logs/${name}.log`;
}

export async function containerFacts(content: ReportContent): Promise<readonly ContainerFacts[]> {
  const told = parsed<readonly ToldContainer[]>(await content.text(CONTAINERS)) ?? [];
  return await Promise.all(
    told.map(async (one) => {
      const line = await lastLineOf(content, containerLog(one.name));
      const { level = "error", msg = line } = parsed<Partial<LogLine>>(line) ?? {};
      return msg === "" || !/^(error|fatal)$/.test(level)
        ? one
        : { ...one, lastWords: onOneLine(msg) };
    }),
  );
}
