// odradek apply: makes topics, configs, users, ACLs and quotas match YAML files.

import { type PreparedApply, prepareApply } from "@odradek/operations/apply/apply";
import type { OverrideOptions } from "@odradek/operations/assessment/change";
import type { UnknownOptions } from "@odradek/operations/snapshot/unknown";
import { Option } from "commander";
import { type ManifestFlags, readManifests, readPasswords } from "../apply/files.ts";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addAllowUnknownFlag } from "../flags/allow_unknown.ts";
import { gather } from "../flags/values.ts";
import { ALLOW_DATA_LOSS, ALLOW_LOCKOUT } from "../operations/assessed.ts";
import {
  addOperationFlags,
  type OperationFlags,
  runOperation,
} from "../operations/run_operation.ts";
import type { Terminal } from "../terminal.ts";

interface ApplyFlags extends OperationFlags, ManifestFlags, OverrideOptions, UnknownOptions {
  readonly prune?: string | true;
  readonly passwordDir?: string;
  readonly check?: boolean;
}

/** The exit status of --check if the cluster differs from the files. */
const DIFFERS = 2;

export const apply: CliCommand = {
  name: "apply",
  hasProgress: true,
  examples: [
    "odradek apply -f cluster.yaml",
    "odradek apply -f cluster.yaml --execute",
    "odradek apply -f billing/ --prune billing. --execute",
  ],
  describe(program, terminal) {
    program
      .requiredOption("-f, --file <path>", "a YAML file, a directory, or -; repeatable", gather)
      .option("-R, --recursive", "also apply the files in subdirectories")
      .option("--strimzi <cluster>", "only Strimzi resources of this cluster; repeatable", gather)
      .option("--prune [prefix]", "delete what is not declared, or only names with this prefix")
      .option("--password-dir <directory>", "password files, each named after its user")
      .option(...ALLOW_LOCKOUT)
      .option(...ALLOW_DATA_LOSS)
      .addOption(
        new Option("--check", "exit with 2 if there is a difference").conflicts("execute"),
      );
    addAllowUnknownFlag(program);
    addOperationFlags(program).action((flags: ApplyFlags) => run(flags, terminal));
  },
};

async function run(flags: ApplyFlags, terminal: Terminal): Promise<void> {
  const { prune } = flags;
  // An unset shell variable must not widen the deletion to the whole cluster.
  if (prune === "") throw new Failure("The prefix of --prune is empty; omit it to prune all names");
  const manifest = await readManifests(flags);
  const options = {
    ...flags,
    mode: flags.execute ? "execute" : flags.check ? "check" : "plan",
    prune: prune === undefined ? undefined : { prefix: prune === true ? "" : prune },
    passwords: await readPasswords(manifest.users, flags.passwordDir, terminal),
  } as const;
  let prepared: PreparedApply | undefined;
  await runOperation(flags, terminal, {
    async plan(context) {
      prepared = await prepareApply(context, manifest, options);
      return prepared.plan;
    },
    async execute({ changes }, context) {
      await prepared?.execute(context);
      return { changes: changes.length };
    },
  });
  if (flags.check === true && prepared?.plan.changes.length !== 0) {
    throw new Failure("The cluster differs from the files.", { exitCode: DIFFERS });
  }
}
