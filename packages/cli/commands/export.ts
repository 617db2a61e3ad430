// odradek export: prints topics, configs, users, ACLs and quotas as YAML that `apply` reads.

import { hiddenTopicsOf } from "@odradek/operations/apply/checks";
import { exportNative, yamlText } from "@odradek/operations/apply/export_native";
import { exportStrimzi, STRIMZI_SECTIONS } from "@odradek/operations/apply/export_strimzi";
import { readState } from "@odradek/operations/apply/read_state";
import { SECTIONS, type Section } from "@odradek/operations/apply/state";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { printDocument } from "../printable.ts";
import type { Terminal } from "../terminal.ts";

interface ExportFlags {
  readonly only?: string;
  readonly strimzi?: string;
  readonly allowUnknown?: boolean;
  readonly json?: boolean;
}

export const exportCommand: CliCommand = {
  name: "export",
  examples: [
    "odradek export > cluster.yaml",
    "odradek export --only topics,acls",
    "odradek export --strimzi my-cluster > resources.yaml",
  ],
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .option("--only <section,…>", `export only these: ${SECTIONS.join(", ")}`)
      .option("--strimzi <cluster>", "print KafkaTopic and KafkaUser resources for this cluster")
      .option("--allow-unknown", "do not mark an export that lacks topics or brokers as incomplete")
      .option("--json", "output as JSON")
      .action((flags: ExportFlags) => run(flags, terminal));
  },
};

async function run(flags: ExportFlags, terminal: Terminal): Promise<void> {
  const { strimzi } = flags;
  const sections = sectionsOf(flags);
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  const hidden = sections.has("topics") ? await hiddenTopicsOf(cluster) : [];
  const state = await readState(cluster, { sections });
  const incomplete: Section[] = [];
  if (flags.allowUnknown !== true) {
    if (hidden.length > 0) incomplete.push("topics");
    if (state.unavailableBrokers.length > 0) incomplete.push("brokers");
  }
  const { documents, warnings } =
    strimzi === undefined
      ? exportNative(state, sections, incomplete)
      : exportStrimzi(state, strimzi, incomplete);
  for (const { message } of hidden) {
    terminal.remark(`Warning: the export lacks hidden topics. ${message}`, "warning");
  }
  for (const warning of warnings) terminal.remark(`Warning: ${warning}`, "warning");
  const list = { apiVersion: "v1", kind: "List", items: documents };
  const all = documents.length === 0 ? [list] : documents;
  if (flags.json !== true) printDocument(terminal, yamlText(all));
  else terminal.print(JSON.stringify(strimzi === undefined ? documents[0] : list));
}

function sectionsOf({ only, strimzi }: ExportFlags): Set<Section> {
  const known = strimzi === undefined ? SECTIONS : STRIMZI_SECTIONS;
  const sections = only?.split(",").map((name) => {
    const section = known.find((one) => one === name.trim());
    if (section !== undefined) return section;
    throw new Failure(`Invalid section "${name}" in --only: expected ${known.join(", ")}`);
  });
  return new Set(sections ?? known);
}
