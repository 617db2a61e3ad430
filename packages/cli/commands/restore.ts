// odradek restore: copies a backup point into a new cluster, or one of its topics into any cluster.

import { unlessAborted } from "@odradek/base";
import { matchesAny } from "@odradek/metadata/configs/key_pattern";
import type { OperationContext } from "@odradek/operations/operation";
import { executeRestore } from "@odradek/operations/restore/execute";
import { planRestore, type RestorePlan } from "@odradek/operations/restore/plan";
import type { RestoreResult } from "@odradek/operations/restore/records";
import { RESTORE_PARTS, type RestorePart } from "@odradek/operations/restore/selection";
import {
  PointDeleted,
  type RestoreRequest,
  type RestoreSource,
} from "@odradek/operations/restore/source";
import { counted, placeName, sizeText } from "@odradek/operations/texts";
import { listClusters } from "@odradek/tiered/backup/reader";
import { InvalidArgumentError, Option } from "commander";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { ALLOW_ACCESS } from "../flags/access.ts";
import {
  addBucketFlags,
  type BackupBucket,
  type BucketFlags,
  openBucket,
} from "../flags/bucket.ts";
import { gatherConfig } from "../flags/units.ts";
import { integer } from "../flags/values.ts";
import { parseDatetime } from "../groups/reset_times.ts";
import { printTable } from "../groups/table.ts";
import { noteInput } from "../input/memory.ts";
import {
  addOperationFlags,
  type OperationFlags,
  runOperation,
} from "../operations/run_operation.ts";
import { asFault, openBackup, type PointChoice } from "../restore/backup_source.ts";
import type { Terminal } from "../terminal.ts";

interface RestoreFlags
  extends OperationFlags,
    BucketFlags,
    Omit<RestoreRequest, "source" | "topicConfigs"> {
  readonly point?: number;
  readonly asOf?: string;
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
    "odradek restore --config server.properties --topic orders --replace --as-of 2026-01-31T12:00",
  ],
  describe(program, terminal) {
    addBucketFlags(addOperationFlags(program))
      .option("--point <id>", "the backup point (default: the newest that has the topic)", integer)
      .option("--topic <name>", "restore only this topic (default: the whole cluster)")
      .option("--as <name>", "restore --topic under another name")
      .option("--as-of <time>", "restore --topic up to this time, in UTC unless it has a zone")
      .option("--replace", "replace an existing --topic, after saving it in a held backup point")
      .option("--discard-writes", "with --replace: delete the existing topic without saving it")
      .addOption(pattern("--include <pattern>", "restore only these topics; * matches anything"))
      .addOption(pattern("--exclude <pattern>", "do not restore these topics"))
      .addOption(
        new Option("--only <parts>", `restore no topics, but only: ${RESTORE_PARTS.join(",")}`)
          .argParser(parts)
          .conflicts(["replace", "asOf", "topicConfig", "replicationFactor", "keepExpired"]),
      )
      .option("--with-offsets", "also restore the group offsets of --topic")
      .option("--replication-factor <n>", "default: the original, up to the broker count", replicas)
      .option("--topic-config <key=value>", "override a config of the topics", gatherConfig)
      .option("--allow-expiry", "restore even if retention would at once delete records")
      .option("--keep-expired", "set retention.ms=-1 on the topics whose records would expire")
      .option("--allow-incomplete", "accept an incomplete point, and skip damaged records")
      .option("--allow-unconfirmed", "also restore records that it only copied from earlier points")
      .option(...ALLOW_ACCESS)
      .addOption(new Option("--without-secrets", "do not restore SCRAM users").conflicts("topic"))
      .action((flags: RestoreFlags) => run(flags, terminal));
  },
};

function replicas(text: string): number {
  const count = integer(text);
  if (count >= 1 && count <= REPLICAS_MAX) return count;
  throw new InvalidArgumentError(`Expected 1 to ${REPLICAS_MAX}.`);
}

function pattern(flags: string, description: string): Option {
  const split = (text: string, before: string[] = []): string[] => [...before, ...text.split(",")];
  return new Option(flags, description).argParser(split).conflicts("topic");
}

function parts(text: string, before: readonly RestorePart[] = []): RestorePart[] {
  const names = text.split(",") as RestorePart[];
  if (names.every((name) => RESTORE_PARTS.includes(name))) return [...before, ...names];
  throw new InvalidArgumentError(`Expected a list of ${RESTORE_PARTS.join(", ")}.`);
}

function checkFlags(flags: RestoreFlags): void {
  const { topic, only, replace } = flags;
  if (topic === undefined && (flags.as !== undefined || flags.withOffsets === true)) {
    throw new Failure("--as and --with-offsets need --topic");
  }
  if (topic === undefined && (flags.asOf !== undefined || replace)) {
    throw new Failure("--as-of and --replace need --topic");
  }
  if (flags.discardWrites && !replace) throw new Failure("--discard-writes needs --replace");
  const hasTopics = (topic ?? flags.include ?? flags.exclude) !== undefined;
  if (hasTopics && only?.some((part) => part !== "offsets")) {
    throw new Failure("With --only, topics can be selected just for offsets");
  }
}

/** A pattern without a match is probably a typo, and `--exclude` would then exclude nothing. */
function checkPatterns(
  { include = [], exclude = [] }: RestoreFlags,
  { point }: RestoreSource,
): void {
  const names = point.topics.map(({ name }) => name);
  const unused = [...include, ...exclude].find(
    (one) => !names.some((name) => matchesAny([one], name)),
  );
  if (unused === undefined) return;
  throw new Failure(
    `No topic of point ${point.summary.id} matches "${unused}": correct the pattern`,
  );
}

/** The topics are open, but scripts must not take the restore for a complete one. */
function checkComplete({ exceptions }: RestorePlan, { skippedRanges }: RestoreResult): void {
  const names = [...new Set([...exceptions, ...skippedRanges].map(placeName))];
  if (names.length === 0) return;
  throw new Failure(
    `The restore has finished, but is incomplete in ${counted("partition", names)}: see the ` +
      "warnings. Deleted keys and aborted records can reappear there",
  );
}

async function run(flags: RestoreFlags, terminal: Terminal): Promise<void> {
  checkFlags(flags);
  const asOfMs = flags.asOf === undefined ? undefined : parseDatetime(flags.asOf);
  using resources = new DisposableStack();
  let request: RestoreRequest;
  // A newer point, or a backup of the new cluster, changes the defaults.
  let resumeHint = "Nothing was changed.";
  await runOperation(flags, terminal, {
    async plan(context) {
      const { cluster, signal } = context;
      await cluster.persist(() => cluster.refresh(), { signal });
      const bucket = resources.use(await openBucket(flags, terminal));
      const source = await unlessAborted(openSource(bucket, { ...flags, asOfMs }, context), signal);
      checkPatterns(flags, source);
      noteInput(source.point.summary.sizeBytes);
      request = { ...flags, source, topicConfigs: flags.topicConfig };
      return await planRestore(context, request);
    },
    printDetails,
    async execute(plan, context) {
      const { point } = plan;
      resumeHint =
        `To resume, run the command again with --from-cluster=${point.clusterId} ` +
        `--point ${point.id}. To cancel, delete the incomplete topics.`;
      const result = await executeRestore(context, request).catch((error: unknown) => {
        const needsHint = !context.signal.aborted && !(error instanceof PointDeleted);
        if (needsHint) context.report({ type: "warning", message: resumeHint });
        throw error;
      });
      const isCluster = flags.topic === undefined && flags.only === undefined;
      if (isCluster) context.report({ type: "step", message: BACKUP_HINT });
      checkComplete(plan, result);
      return result;
    },
    resumeHint: () => resumeHint,
  });
}

async function openSource(
  bucket: BackupBucket,
  flags: RestoreFlags & Pick<PointChoice, "asOfMs">,
  { cluster, report }: OperationContext,
): Promise<RestoreSource> {
  const { topic, point: pointId, only } = flags;
  const { view } = cluster;
  const hasSecrets = only?.some((part) => part === "users" || part === "configs") ?? true;
  const needsSecret = topic === undefined && hasSecrets && flags.withoutSecrets !== true;
  if (needsSecret && bucket.secret === undefined) {
    throw new Failure("Set odradek.backup.secret to restore SCRAM users, or add --without-secrets");
  }
  const ids = await listClusters(bucket).catch((error: unknown) => Promise.reject(asFault(error)));
  // A topic usually comes from this cluster's own backups, and a whole cluster never does.
  const isOwn = topic !== undefined || only !== undefined;
  const likely = ids.filter((id) => (id === view.clusterId) === isOwn);
  const clusterId = flags.fromCluster ?? (likely.length === 1 ? likely[0] : undefined);
  const secret = needsSecret ? bucket.secret : undefined;
  const warn = (message: string): void => report({ type: "warning", message });
  const existing = flags.replace ? await cluster.admin.listTopics() : [];
  const replaced = existing.find(({ name }) => name === (flags.as ?? topic));
  const replacing = {
    replacedId: replaced?.topicId,
    replacedEpoch: replaced?.partitions[0]?.leaderEpoch,
  };
  return await openBackup(bucket, { ...flags, ...replacing, clusterId, pointId, secret, warn });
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
