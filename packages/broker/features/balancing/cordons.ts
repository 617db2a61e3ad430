// A cordon takes two steps: the controller stores cordoned.log.dirs, and the broker's next
// heartbeat reports the ids of those directories.

import { resolve } from "node:path";
import { type Clock, type NodeId, sleep, type Uuid } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import { cordonedPaths, type ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { LogDirs } from "../../directories/log_directories.ts";

export const CORDON_KEY = "cordoned.log.dirs";
const POLL_MS = 5;
/** The config is stored, so after this limit a later heartbeat still applies it. */
const WAIT_MS_MAX = 2000;

export interface CordonServices {
  readonly nodeId: NodeId;
  /** A getter of the current configuration. */
  readonly config: ResolvedConfig;
  readonly image: () => ClusterImage;
  readonly logDirs: LogDirs;
  readonly clock: Clock;
}

/** The ids of the directories that `config` cordons. */
export function configuredCordons(
  config: ResolvedConfig,
  directories: readonly Pick<LogDirs["all"][number], "id" | "path">[],
): Uuid[] {
  const paths = cordonedPaths(config).map((path) => resolve(path));
  return directories.filter(({ path }) => paths.includes(path)).map(({ id }) => id);
}

/** Waits until the dynamic value is no longer `previous`, and the controller has recorded it. */
export async function waitForCordons(
  services: CordonServices,
  previous: string | undefined,
): Promise<void> {
  const { clock, image, logDirs, nodeId } = services;
  const deadlineMs = clock.monotonic() + WAIT_MS_MAX;
  while (clock.monotonic() < deadlineMs) {
    const { config } = services;
    const recorded = image().brokers.get(nodeId)?.cordonedDirectories ?? [];
    const configured = configuredCordons(config, logDirs.all);
    const isRecorded = `${recorded.toSorted()}` === `${configured.toSorted()}`;
    if (isRecorded && config.dynamic.broker.get(CORDON_KEY) !== previous) return;
    await sleep(clock, POLL_MS);
  }
}
