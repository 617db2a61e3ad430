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
      .option("--as-node [file]", "authenticate as the local node, with its server.properties")
      .option("--offline <directory...>", "read the log directories of stopped nodes directly")
      .option("--partition <topic-0...>", "include the batches in each replica's last segment")
      .option("--namespace <name>", "the cluster's Kubernetes namespace, to include its resources")
      .option("--cluster <name>", "name of the Strimzi Kafka resource or the Helm release")
      .option("--bridge <name>", "include logs of this KafkaBridge")
      .option("--connect <name>", "include logs of this KafkaConnect")
      .option("--mm2 <name>", "include logs of this KafkaMirrorMaker2")
      .addOption(
        new Option("--secrets <what>", "hidden: masked; off: no Kubernetes Secrets; all: unmasked")
          .choices(["off", "hidden", "all"])
          .default("hidden"),
      )
      .option("--no-docker", "do not query Docker for the cluster's containers and their logs")
      .option("--acls", "include ACLs")
      .option("--producers", "include the producer state of each partition")
      .option("--cpu-profile", "include a 10 s CPU profile of each node")
      .option("--heap", "include a heap snapshot of each node; needs --secrets=all")
      .option("--out-dir <folder>", "output directory; - for standard output", ".")
      .action((flags: ReportFlags) => orderedReport(flags, terminal));
    describeShow(program.command("show"), terminal);
  },
};

function describeShow(command: Command, terminal: Terminal): void {
  command
    .description("show a report's findings, their start times and remedies")
    .argument("<report>", "the report file, or the directory it was extracted to")
    .option("--file <name>", "print a file of the report instead")
    .option("--json", "output as JSON")
    .action((path: string, flags: ShowFlags) => showReport(path, flags, terminal));
}
