// odradek backup create, hold and delete.

import { unlessAborted } from "@odradek/base";
import {
  type BackupStatus,
  createBackup,
  deleteBackup,
  holdBackup,
  releaseRecovered,
} from "@odradek/operations/backup/backups";
import type { OperationPlan } from "@odradek/operations/operation";
import { Failure } from "../../failure.ts";
import { connection } from "../../flags/connection.ts";
import { OperationDisplay } from "../../operations/operation_display.ts";
import { INTERRUPTED, type OperationFlags, runOperation } from "../../operations/run_operation.ts";
import type { Terminal } from "../../terminal.ts";
import { findPoint, readStatus } from "./catalog.ts";
import { printPoints, runningText } from "./inspect.ts";

export interface CreateFlags {
  readonly full?: boolean;
  /** In seconds. */
  readonly timeout: number;
  readonly json?: boolean;
}

export interface DeleteFlags extends OperationFlags {
  readonly point: number;
}

export async function createPoint(flags: CreateFlags, terminal: Terminal): Promise<void> {
  const { timeout, ...others } = flags;
  const { json: isJson = false, full: isFull } = flags;
  const { cluster } = await connection(others, { terminal });
  await using _ = cluster;
  using display = new OperationDisplay(terminal, { isJson });
  const signal = terminal.interruption();
  let reported: string | undefined;
  const progress = ({ running, problem }: BackupStatus): void => {
    if (problem !== null && problem !== reported) {
      display.report({ type: "warning", message: `Retrying: ${problem}` });
      reported = problem;
    }
    if (running !== null) display.showProgress(runningText(running));
  };
  try {
    const options = { isFull, progress, signal, stallMsMax: 1000 * timeout };
    const point = await unlessAborted(createBackup(cluster, options), signal);
    display.clear();
    if (isJson) terminal.print(JSON.stringify(point));
    else printPoints([point], terminal);
    if (point.exceptionCount === 0) return;
    const { points, exceptions } = await readStatus(cluster);
    const details = points.at(-1)?.id === point.id ? exceptions : [];
    throw new Failure([`Backup point ${point.id} is incomplete.`, ...details]);
  } catch (error) {
    if (!signal.aborted) throw error;
    const hint = "A backup that has begun continues: see odradek backup list and delete.";
    throw new Failure(`Interrupted. ${hint}`, { exitCode: INTERRUPTED });
  }
}

export interface HoldFlags {
  readonly point?: number;
  readonly release?: boolean;
  readonly recovered?: boolean;
  readonly json?: boolean;
}

export async function holdPoint(flags: HoldFlags, terminal: Terminal): Promise<void> {
  const { point: id, release = false, recovered = false } = flags;
  if (id === undefined ? !(release && recovered) : recovered) {
    throw new Failure("Give either --point, or --release with --recovered");
  }
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  if (id === undefined) {
    const released = await releaseRecovered(cluster);
    const text = `Recovered points that are no longer held: ${released.join(", ") || "none"}`;
    return terminal.print(flags.json === true ? JSON.stringify({ released }) : text);
  }
  const isHeld = !release;
  await holdBackup(cluster, id, { release });
  const text = `Backup point ${id} is ${isHeld ? "held" : "no longer held"}`;
  terminal.print(flags.json === true ? JSON.stringify({ id, isHeld }) : text);
}

export function deletePoint(flags: DeleteFlags, terminal: Terminal): Promise<void> {
  return runOperation(flags, terminal, {
    async plan({ cluster, signal }) {
      const reading = Promise.all([readStatus(cluster), cluster.admin.describeCluster()]);
      const [status, { clusterId }] = await unlessAborted(reading, signal);
      return { ...planDeletion(status, flags.point), clusterId };
    },
    execute: (_, { cluster, signal }) => unlessAborted(deleteBackup(cluster, flags.point), signal),
  });
}

function planDeletion({ points, running }: BackupStatus, id: number): OperationPlan {
  if (running?.id === id) {
    return { steps: [`Cancel backup ${runningText(running)}`], warnings: [], obstacles: [] };
  }
  const point = findPoint(points, id);
  const time = new Date(point.startedMs).toJSON();
  const good = points.filter(({ exceptionCount, isDamaged }) => exceptionCount === 0 && !isDamaged);
  const isLast = points.length === 1 || (good.length === 1 && good[0] === point);
  const release = `first run odradek backup hold ${id} --release`;
  return {
    steps: [`Delete backup point ${id} of ${time}, and the objects that no other point needs`],
    warnings: isLast ? ["This is the only complete backup of the cluster"] : [],
    obstacles: point.isHeld ? [`Backup point ${id} is held: ${release}`] : [],
  };
}
