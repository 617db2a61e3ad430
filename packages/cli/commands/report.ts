// odradek report: collects in one file all that is needed to find out what is wrong with a cluster,
// and shows what it finds there.

import { type Command, Option } from "commander";
import type { CliCommand } from "../command.ts";
import { addConnectionFlags } from "../flags/connection.ts";
import { orderedReport, type ReportFlags } from "../report/order.ts";
import { type ShowFlags, showReport } from "../report/show.ts";
import type { Terminal } from "../terminal.ts";

export const report: CliCommand = {
  name: "report",
  hasProgress: true,
  examples: [
    "odradek report --bootstrap-server kafka:9092",
    "odradek report --offline /var/lib/kafka/data",
    "odradek report --namespace kafka --cluster my-cluster",
    "odradek report show report-2026-12-23_04-05-06.zip",
  ],
  describe(program, terminal) {
    addConnectionFlags(program, { withController: true });
    program
      .option("--as-node [file]", "log in as the node of this machine, by its server.properties")
      .option("--offline <directory...>", "log directories of dead nodes, read without them")
      .option("--partition <topic-0...>", "also the batches in its last segment, of each replica")
      .option("--namespace <name>", "add what Kubernetes knows: the cluster's namespace")
      .option("--cluster <name>", "the Kafka resource of Strimzi, or the release of our chart")
      .option("--bridge <name>", "also logs of this KafkaBridge")
      .option("--connect <name>", "also logs of this KafkaConnect")
      .option("--mm2 <name>", "also logs of this KafkaMirrorMaker2")
      .addOption(
        new Option("--secrets <what>", "hidden: masked; off: no secrets of Kubernetes; all: as is")
          .choices(["off", "hidden", "all"])
          .default("hidden"),
      )
      .option("--no-docker", "do not query Docker for the cluster's containers and their logs")
      .option("--acls", "also say who may do what")
      .option("--producers", "also who has written to each partition")
      .option("--profile", "also what the threads of each node do, for 10 s")
      .option("--heap", "also what is in the memory of each node; needs --secrets=all")
      .option("--out-dir <folder>", "where the file is made; -: standard output", ".")
      .action((flags: ReportFlags) => orderedReport(flags, terminal));
    describeShow(program.command("show"), terminal);
  },
};

function describeShow(command: Command, terminal: Terminal): void {
  command
    .description("say what is wrong, since when and what to do")
    .argument("<report>", "the file, or the folder it was unpacked into")
    .option("--file <name>", "print a file of the report instead")
    .option("--json", "as one JSON document")
    .action((path: string, flags: ShowFlags) => showReport(path, flags, terminal));
}
