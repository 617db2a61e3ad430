// odradek restore: copies a backup point into a new cluster, or one of its topics into any cluster.

import { unlessAborted } from "@odradek/base";
import type { OperationContext } from "@odradek/operations/operation";
import { executeRestore } from "@odradek/operations/restore/execute";
import { planRestore, type RestorePlan } from "@odradek/operations/restore/plan";
import {
  PointDeleted,
  type RestoreRequest,
  type RestoreSource,
} from "@odradek/operations/restore/source";
import { sizeText } from "@odradek/operations/texts";
import { listClusters } from "@odradek/tiered/backup/reader";
import { InvalidArgumentError, Option } from "commander";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import {
  addBucketFlags,
  type BackupBucket,
  type BucketFlags,
  openBucket,
} from "../flags/bucket.ts";
import { gatherProperty, integer } from "../flags/values.ts";
import { printTable } from "../groups/table.ts";
import { noteInput } from "../input/memory.ts";
import {
  addOperationFlags,
  type OperationFlags,
  runOperation,
} from "../operations/run_operation.ts";
import { asFault, openBackup } from "../restore/backup_source.ts";
import type { Terminal } from "../terminal.ts";

interface RestoreFlags extends OperationFlags, BucketFlags {
  readonly point?: number;
  readonly topic?: string;
  readonly as?: string;
  readonly withOffsets?: boolean;
  readonly allowExpiry?: boolean;
  readonly withoutSecrets?: boolean;
  readonly replicationFactor?: number;
  readonly topicConfig?: ReadonlyMap<string, string>;
}

const REPLICAS_MAX = 2 ** 15 - 1;
const BACKUP_HINT = "If this cluster replaces the old one, back it up now: odradek backup create";

export const restore: CliCommand = {
  name: "restore",
  hasProgress: true,
  examples: [
    "odradek restore --config server.properties --execute",
    "odradek restore --config server.properties --topic orders --as orders-old --point 12",
  ],
  describe(program, terminal) {
    addBucketFlags(addOperationFlags(program))
      .option("--point <id>", "the backup point (default: the newest that has the topic)", integer)
      .option("--topic <name>", "restore only this topic (default: the whole cluster)")
      .option("--as <name>", "restore --topic under another name")
      .option("--with-offsets", "also restore the group offsets of --topic")
      .option("--replication-factor <n>", "default: the original, up to the broker count", replicas)
      .option("--topic-config <key=value>", "override a config of the topics", gatherProperty)
      .option("--allow-expiry", "restore even if retention would at once delete records")
      .addOption(new Option("--without-secrets", "do not restore SCRAM users").conflicts("topic"))
      .action((flags: RestoreFlags) => run(flags, terminal));
  },
};

function replicas(text: string): number {
  const count = integer(text);
  if (count >= 1 && count <= REPLICAS_MAX) return count;
  throw new InvalidArgumentError(`Expected 1 to ${REPLICAS_MAX}.`);
}

async function run(flags: RestoreFlags, terminal: Terminal): Promise<void> {
  if (flags.topic === undefined && (flags.as !== undefined || flags.withOffsets === true)) {
    throw new Failure("--as and --with-offsets need --topic");
  }
  using resources = new DisposableStack();
  let request: RestoreRequest;
  // A newer point, or a backup of the new cluster, changes the defaults.
  let resumeHint = "Nothing was changed.";
  await runOperation(flags, terminal, {
    async plan(context) {
      const { cluster, signal } = context;
      await cluster.persist(() => cluster.refresh(), { signal });
      const bucket = resources.use(await openBucket(flags, terminal));
      const source = await unlessAborted(openSource(bucket, flags, context), signal);
      noteInput(source.point.summary.sizeBytes);
      request = { ...flags, source, topicConfigs: flags.topicConfig };
      return await planRestore(context, request);
    },
    printDetails,
    async execute({ point }, context) {
      resumeHint =
        `To resume, run the command again with --from-cluster=${point.clusterId} ` +
        `--point ${point.id}. To cancel, delete the incomplete topics.`;
      try {
        const result = await executeRestore(context, request);
        if (flags.topic === undefined) context.report({ type: "step", message: BACKUP_HINT });
        return result;
      } catch (error) {
        const needsHint = !context.signal.aborted && !(error instanceof PointDeleted);
        if (needsHint) context.report({ type: "warning", message: resumeHint });
        throw error;
      }
    },
    resumeHint: () => resumeHint,
  });
}

async function openSource(
  bucket: BackupBucket,
  flags: RestoreFlags,
  { cluster: { view }, report }: OperationContext,
): Promise<RestoreSource> {
  const { topic, point: pointId } = flags;
  const needsSecret = topic === undefined && flags.withoutSecrets !== true;
  if (needsSecret && bucket.secret === undefined) {
    throw new Failure("Set odradek.backup.secret to restore SCRAM users, or add --without-secrets");
  }
  const ids = await listClusters(bucket).catch((error: unknown) => Promise.reject(asFault(error)));
  // A topic usually comes from this cluster's own backups, and a whole cluster never does.
  const likely = ids.filter((id) => (id === view.clusterId) === (topic !== undefined));
  const clusterId = flags.fromCluster ?? (likely.length === 1 ? likely[0] : undefined);
  const secret = needsSecret ? bucket.secret : undefined;
  const warn = (message: string): void => report({ type: "warning", message });
  return await openBackup(bucket, { clusterId, pointId, topic, secret, warn });
}

function printDetails({ point, topics }: RestorePlan, terminal: Terminal): void {
  const time = new Date(point.startedMs).toJSON();
  terminal.print(`Backup: point ${point.id} of cluster ${point.clusterId}, started at ${time}`);
  if (topics.length === 0) return;
  const columns = ["TOPIC", "PARTITIONS", "REPLICAS", "SIZE", "STATE"].map((title) => {
    return { title, width: title.length, isRagged: title === "STATE" };
  });
  const rows = topics.map(({ name, partitions, replicationFactor, sizeBytes, state }) => {
    return [name, partitions, replicationFactor, sizeText(sizeBytes), state];
  });
  printTable(terminal, columns, rows);
}
