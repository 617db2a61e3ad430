// odradek tiered repair: rebuilds a partition's manifest. It needs the store, but no broker.

import { systemClock, systemRandom } from "@odradek/base";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { readObjectStore } from "@odradek/metadata/configs/node/object_store";
import { BACKUP_STORE_KEYS } from "@odradek/metadata/configs/node/object_store_keys";
import type { OperationContext, OperationPlan } from "@odradek/operations/operation";
import { StorageError } from "@odradek/tiered/failure";
import { stateOf } from "@odradek/tiered/format/manifest";
import { cancellable } from "@odradek/tiered/objects/intercepted";
import { openObjects } from "@odradek/tiered/objects/open";
import {
  diagnoseManifest,
  type ManifestDiagnosis,
  repairManifest,
} from "@odradek/tiered/repair/manifest_repair";
import { Failure } from "../../failure.ts";
import { type OperationFlags, runPlanned } from "../../operations/run_operation.ts";
import type { Terminal } from "../../terminal.ts";
import { readSources } from "../../flags/node_sources.ts";

export interface TieredRepairFlags extends OperationFlags {
  readonly config?: string;
  readonly override?: readonly string[];
  readonly prefix: string;
  readonly startOffset: number;
}

const { keyId, secret, sessionToken, proxy } = BACKUP_STORE_KEYS;
/** The references in overridden keys are not resolved, so the secrets of backups may be absent. */
const WITHOUT_BACKUPS = [
  "odradek.backup.enable=false",
  "odradek.backup.secret=",
  ...[keyId, secret, sessionToken, proxy].map((key) => `${key}=`),
];

export async function repairTiered(flags: TieredRepairFlags, terminal: Terminal): Promise<void> {
  const { startOffset } = flags;
  if (startOffset < 0)
    throw new Failure(`Invalid --start-offset ${startOffset}: expected 0 or more`);
  const overrides = [...(flags.override ?? []), ...WITHOUT_BACKUPS];
  const { node } = readNodeConfig(await readSources(flags.config, overrides));
  const store = readObjectStore(node.config);
  if (store === undefined) {
    throw new Failure("No object store is configured: pass a broker's properties with --config");
  }
  using resources = new DisposableStack();
  const objects = resources.adopt(await openObjects(store), (opened) => opened.close());
  const prefix = flags.prefix.replace(/\/?$/, "/");
  const argumentsOf = ({ signal, report }: Omit<OperationContext, "cluster">) => {
    const progress = (done: number, total: number): void =>
      report({ type: "progress", unit: "bytes", done, total });
    const options = { startOffset, progress, nowMs: systemClock.now(), random: systemRandom };
    return [{ objects: cancellable(objects, signal), prefix }, options] as const;
  };
  await runPlanned(
    {},
    { flags, terminal },
    {
      async plan(context) {
        return planOf(
          await diagnoseManifest(...argumentsOf(context)).catch(asFailure),
          startOffset,
        );
      },
      async execute(_, context) {
        const manifest = await repairManifest(...argumentsOf(context)).catch(asFailure);
        const message = "Restart the partition's leader, and then run odradek tiered verify.";
        context.report({ type: "step", message });
        return stateOf(manifest);
      },
    },
  );
}

function planOf(diagnosis: ManifestDiagnosis, startOffset: number): OperationPlan {
  const { segments, problems, damage, obstacle } = diagnosis;
  if (damage === undefined) return { steps: [], warnings: problems, obstacles: [] };
  const warnings = [damage, ...problems];
  if (obstacle !== undefined) return { steps: [], warnings, obstacles: [obstacle] };
  const last = segments.at(-1);
  const content = last ? `offsets ${startOffset} to ${last.endOffset - 1}` : "no records";
  const steps = ["Stop the leader's uploads", `Write a manifest with ${content}`];
  if (startOffset > 0) warnings.push(`All records below offset ${startOffset} will be deleted`);
  return { steps, warnings, obstacles: [] };
}

function asFailure(error: unknown): never {
  throw error instanceof StorageError ? new Failure(error.message) : error;
}
