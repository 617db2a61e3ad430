// odradek doctor: connects as a client would, from this machine, and prints the result of the
// health rules for each hop: the bootstrap servers, each advertised address and the partitions.

import type { CliCommand } from "../command.ts";
import { doctorHops, type Hop, uniqueHops } from "@odradek/operations/doctor/hops";
import { Failure } from "../failure.ts";
import { addConnectionFlags } from "../flags/connection.ts";
import { addRuleFlags, type RuleFlags, readHealth } from "../operations/health.ts";
import type { Terminal } from "../terminal.ts";

export const doctor: CliCommand = {
  name: "doctor",
  describe(program, terminal) {
    addConnectionFlags(program);
    program.option("--topic <name>", "also check that clients can use this topic");
    addRuleFlags(program);
    program.option("--json", "output as JSON");
    program.action((flags: RuleFlags) => run(flags, terminal));
  },
};

async function run(flags: RuleFlags, terminal: Terminal): Promise<void> {
  const { facts, rules } = await readHealth(flags, terminal);
  const hops = doctorHops(facts, rules);
  const faults = hops.filter(
    ({ fault, code = "" }) => fault !== null && !flags.ignore?.includes(code),
  );
  if (flags.json === true) {
    terminal.print(JSON.stringify({ hops: uniqueHops(hops) }));
    for (const { hop, fault } of faults) terminal.remark(`${hop}: ${fault}`, "bad");
  } else for (const hop of hops) printHop(hop, terminal);
  if (faults.length > 0) throw new Failure("");
}

function printHop({ hop, fault, remedy, notChecked, warning }: Hop, terminal: Terminal): void {
  const caveat = notChecked ? `not checked: ${notChecked}` : warning && `warning: ${warning}`;
  const passed = caveat ? terminal.paint("warning", caveat) : "ok";
  terminal.print(`${hop}: ${fault === null ? passed : terminal.paint("bad", fault)}`);
  if (remedy !== null) terminal.print(`  ${remedy}`);
}
