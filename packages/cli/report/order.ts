// What a call of `odradek report` asks for: which sources there are, and what each may tell.

import { mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { Fault } from "@odradek/base";
import { shellWord } from "@odradek/base/texts/shell_word";
import { parsePartitionDirectory } from "@odradek/log/directories/mod";
import { requirePosix } from "@odradek/native/posix";
import { connection } from "../flags/connection.ts";
import { ANSWER_MS_MAX } from "@odradek/operations/doctor/way";
import { Failure } from "../failure.ts";
import type { Terminal } from "../terminal.ts";
import { newFile } from "./archive.ts";
import type { NodeLogin } from "./as_node.ts";
import type { ReportStep } from "@odradek/operations/diagnosis/collect/step";
import { kubernetesSteps } from "./kubernetes/steps.ts";
import { makeReport, type ReportSources } from "./make.ts";
import type { SecretsShown } from "@odradek/operations/diagnosis/facts/manifest";
import { offlineSteps } from "./offline_steps.ts";

export interface ReportFlags {
  readonly bootstrapServer?: string;
  readonly bootstrapController?: string;
  /** true: of the configuration that `odradek start` would find. */
  readonly asNode?: string | true;
  readonly offline?: readonly string[];
  readonly partition?: readonly string[];
  readonly namespace?: string;
  readonly cluster?: string;
  readonly bridge?: string;
  readonly connect?: string;
  readonly mm2?: string;
  readonly secrets: SecretsShown;
  /** False with --no-docker. */
  readonly docker: boolean;
  readonly acls?: boolean;
  readonly producers?: boolean;
  readonly profile?: string;
  readonly cpuProfile?: boolean;
  readonly heap?: boolean;
  readonly outDir: string;
}

/** Limit of a call with all its retries. */
const CALL_MS_MAX = 10_000;

/** Instead of a folder: the archive goes to standard output. */
const STANDARD_OUTPUT = "-";

export async function orderedReport(flags: ReportFlags, terminal: Terminal): Promise<void> {
  check(flags);
  const { secrets, outDir, acls = false, producers = false, heap = false } = flags;
  const { cpuProfile = false } = flags;
  const { offline = [], partition = [], namespace, cluster = "" } = flags;
  const names = namespace === undefined ? undefined : { ...flags, namespace, cluster };
  const isPiped = outDir === STANDARD_OUTPUT;
  const name = `report-${timeInName(new Date())}.zip`;
  const { live, failed } = await liveOrFailure(flags, terminal);
  try {
    const sources: ReportSources = {
      live,
      offline: [...failed, ...(await directorySteps(flags))],
      kubernetes: await kubernetesSteps(names, {
        secrets,
        flags: [
          ...Object.entries({
            "--acls": acls,
            "--producers": producers,
            "--cpu-profile": cpuProfile,
            "--heap": heap,
          }).flatMap(([flag, isOn]) => (isOn ? flag : [])),
          ...partition.map((name) => `--partition=${name}`),
        ],
        environment: terminal.environment,
      }),
      docker: {
        isEnabled: flags.docker,
        announce: (line) => terminal.remark(line),
        directories: offline.map((path) => resolve(path)),
        environment: terminal.environment,
      },
    };
    if (!isPiped) await mkdir(outDir, { recursive: true });
    await makeReport(sources, {
      output: isPiped ? pipeTo(terminal) : newFile(join(outDir, name)),
      secrets,
      withAcls: acls,
      withProducers: producers,
      partitions: partition,
      extra: [...(cpuProfile ? (["profile"] as const) : []), ...(heap ? (["heap"] as const) : [])],
      print: isPiped ? (line) => terminal.remark(line) : (line) => terminal.print(line),
      signal: terminal.interruption(),
    });
  } finally {
    live?.cluster.close();
  }
  if (isPiped) return;
  terminal.print(`Report file ${name} created`);
  terminal.remark(`To see the findings: odradek report show ${shellWord(join(outDir, name))}`);
}

async function directorySteps(flags: ReportFlags): Promise<readonly ReportStep[]> {
  const { offline, partition = [] } = flags;
  if (offline === undefined) return [];
  requirePosix("report --offline");
  const { systemPorts } = await import("@odradek/node/ports");
  return await offlineSteps(offline, { files: systemPorts().files, partitions: partition });
}

function pipeTo(terminal: Terminal): WritableStream<Uint8Array> {
  return new WritableStream({
    async write(piece) {
      terminal.write(piece);
      await terminal.flush();
    },
  });
}

/** `2026-12-23_04-05-06`, by the clock on the wall. */
function timeInName(date: Date): string {
  const two = (value: number): string => String(value).padStart(2, "0");
  const day = [date.getFullYear(), date.getMonth() + 1, date.getDate()].map(two);
  const time = [date.getHours(), date.getMinutes(), date.getSeconds()].map(two);
  return `${day.join("-")}_${time.join("-")}`;
}

/** An invalid configuration may be why the node is down, so --offline only records the error. */
async function liveOrFailure(
  flags: ReportFlags,
  terminal: Terminal,
): Promise<{ readonly live?: NodeLogin | undefined; readonly failed: readonly ReportStep[] }> {
  try {
    return { live: await liveCluster(flags, terminal), failed: [] };
  } catch (error) {
    const isExpected = error instanceof Fault || error instanceof Failure;
    if (!isExpected || flags.asNode === undefined || flags.offline === undefined) throw error;
    const step = { section: "config", name: "--as-node", folder: "config/", source: "--as-node" };
    return { failed: [{ ...step, limitMs: CALL_MS_MAX, collect: () => Promise.reject(error) }] };
  }
}

/** Undefined: other sources were named, and this one was not. */
async function liveCluster(flags: ReportFlags, terminal: Terminal): Promise<NodeLogin | undefined> {
  const { asNode, bootstrapServer, bootstrapController, offline, namespace } = flags;
  const limits = { requestTimeoutMs: ANSWER_MS_MAX, callTimeoutMs: CALL_MS_MAX };
  if (asNode !== undefined) {
    requirePosix("report --as-node");
    // Loads what a node is made of.
    const { loginAsNode } = await import("./as_node.ts");
    return await loginAsNode(asNode === true ? undefined : asNode, limits);
  }
  const isNamed = (bootstrapServer ?? bootstrapController ?? flags.profile) !== undefined;
  if (!isNamed && (offline !== undefined || namespace !== undefined)) return undefined;
  return await connection({ ...flags }, { terminal, isQuiet: true, ...limits });
}

function check({ namespace, cluster, partition = [], heap, secrets }: ReportFlags): void {
  if ((namespace === undefined) !== (cluster === undefined)) {
    throw new Failure("--namespace and --cluster must be used together");
  }
  const unknown = partition.find((name) => parsePartitionDirectory(name) === undefined);
  if (unknown !== undefined) {
    const what = `--partition ${unknown} is not a valid partition`;
    throw new Failure(`${what}: specify the topic and partition number, such as ${unknown}-0`);
  }
  if (heap === true && secrets !== "all") {
    throw new Failure(
      "--heap needs --secrets=all: a heap snapshot contains records and passwords that cannot " +
        "be masked",
    );
  }
}
