// odradek doctor: goes the way of a client, from where it runs: bootstrap, metadata, and each
// address that is advertised. It says which hop fails, and what to set.

import type { CliCommand } from "../command.ts";
import type { Finding } from "@odradek/operations/doctor/findings";
import { doctorFindings } from "@odradek/operations/doctor/partitions";
import { ANSWER_MS_MAX, goTheWay } from "@odradek/operations/doctor/way";
import { Failure } from "../failure.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import type { Terminal } from "../terminal.ts";

export const doctor: CliCommand = {
  name: "doctor",
  describe(program, terminal) {
    addConnectionFlags(program);
    program.option("--topic <name>", "also check that clients can use this topic");
    program.option("--json", "output as JSON");
    program.action((flags: Readonly<Record<string, unknown>>) => run(flags, terminal));
  },
};

async function run(flags: Readonly<Record<string, unknown>>, terminal: Terminal): Promise<void> {
  const { cluster, servers } = await connection(flags, {
    terminal,
    requestTimeoutMs: ANSWER_MS_MAX,
    callTimeoutMs: 2 * ANSWER_MS_MAX,
    isQuiet: true,
  });
  await using _ = cluster;
  const topic = typeof flags["topic"] === "string" ? flags["topic"] : undefined;
  const settings = { ...cluster.settings, ...cluster.route };
  const way = await goTheWay(servers, { settings, topic });
  const findings = await doctorFindings(cluster, way, topic);
  const faults = findings.filter(({ fault }) => fault !== null);
  if (flags["json"] === true) {
    terminal.print(JSON.stringify({ hops: findings }));
    for (const { hop, fault } of faults) terminal.remark(`${hop}: ${fault}`, "bad");
  } else for (const finding of findings) printFinding(finding, terminal);
  if (faults.length > 0) throw new Failure("");
}

function printFinding(finding: Finding, terminal: Terminal): void {
  const { hop, fault, remedy, notChecked, warning } = finding;
  const caveat = notChecked ? `not checked: ${notChecked}` : warning && `warning: ${warning}`;
  const passed = caveat ? terminal.paint("warning", caveat) : "ok";
  terminal.print(`${hop}: ${fault === null ? passed : terminal.paint("bad", fault)}`);
  if (remedy !== null) terminal.print(`  ${remedy}`);
}
