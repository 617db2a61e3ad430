// odradek(1), from the table of commands.

import { COMMANDS } from "../../packages/cli/registry.ts";

const ENVIRONMENT = {
  NODE_COMPILE_CACHE: "The directory for compiled code, which makes later starts faster.",
};
const FILES = {
  "/etc/odradek/server.properties": "The configuration of odradek.service.",
  "/etc/default/odradek": "Its environment variables.",
  "/var/lib/odradek": "Its data.",
  "/usr/lib/odradek/current/bin": "The commands under the names of Kafka's tools.",
  "/usr/share/doc/odradek/manual": "The manual.",
};

export function manPage(version: string, date: Date): string {
  return String.raw`.TH ODRADEK 1 ${date.toISOString().slice(0, 10)} "Odradek ${version}"
.SH NAME
odradek \- run and administer a Kafka-compatible broker
.SH SYNOPSIS
.B odradek
.I command
.RI [ options ]
.SH DESCRIPTION
Odradek is a distributed message broker that implements the protocol of Apache Kafka.
Each command prints its options and examples with
.BR \-\-help .
.SH COMMANDS
${definitions(COMMANDS.map(({ name, summary }) => [name, summary]))}
.SH ENVIRONMENT
${definitions(Object.entries(ENVIRONMENT))}
.SH FILES
The Debian package uses these paths.
${definitions(Object.entries(FILES))}
`;
}

function definitions(rows: readonly (readonly [string, string])[]): string {
  return rows.map(([term, text]) => `.TP\n.B ${term.replaceAll("-", "\\-")}\n${text}`).join("\n");
}
