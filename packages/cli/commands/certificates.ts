// odradek certificates: makes and renews the certificates of a cluster. Kafka has no such tool; its
// users call keytool and openssl.

import { systemClock } from "@odradek/base";
import type { Command } from "commander";
import {
  CA,
  checkFree,
  type FoundCertificate,
  listCertificates,
  pathOf,
  readCertificate,
  readIssued,
  writeIssued,
} from "../certificates/files.ts";
import { type CertificateKind, issue, type Issued, renew } from "../certificates/issue.ts";
import { dayOf, PLACES, settingsFor } from "../certificates/settings.ts";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { gather, integer } from "../flags/values.ts";
import { addVerbNames } from "../grammar/names.ts";
import { type Cell, printTable } from "../groups/table.ts";
import type { Terminal } from "../terminal.ts";

interface CertificatesFlags {
  readonly dir: string;
  readonly days: number;
  readonly name?: string;
  readonly host?: readonly string[];
  readonly json?: boolean;
}

/** A certificate cannot state a year after 9999. */
const DAYS_MAX = 1_000_000;
const DAY_MS = 86_400_000;
const CA_DAYS = 3650;
const DAYS = 365;
/** The alert CertificateExpiration begins then. */
const SOON_MS = 30 * DAY_MS;

export const certificates: CliCommand = {
  name: "certificates",
  examples: [
    "odradek certificates ca",
    "odradek certificates node kafka-1 --host kafka-1.example.com > node.properties",
    "odradek certificates client alice > alice.properties",
    "odradek certificates renew kafka-1",
  ],
  describe(program, terminal) {
    const verb = (name: string, summary: string, days = DAYS): Command =>
      program
        .command(name)
        .description(summary)
        .option("--dir <folder>", "certificate directory", "certificates")
        .option("--days <n>", "validity period in days", integer, days)
        .option("--json", "output as JSON");
    verb("ca", "create a certificate authority (CA)", CA_DAYS)
      .option("--name <text>", "common name of the CA", "Odradek CA")
      .action((flags: CertificatesFlags) => make("ca", flags, terminal));
    verb("node", "create a node certificate and print its configuration")
      .requiredOption("--name <name>", "file name and principal name (User:CN=<name>)")
      .requiredOption("--host <name>", "host name or IP address of the node; repeatable", gather)
      .action((flags: CertificatesFlags) => make("node", flags, terminal));
    verb("client", "create a client certificate and print its configuration")
      .requiredOption("--name <name>", "file name and principal name (User:CN=<name>)")
      .action((flags: CertificatesFlags) => make("client", flags, terminal));
    verb("renew", "renew certificates")
      .argument("<names...>", "file names without .pem; ca for the CA")
      .action((names: string[], flags: CertificatesFlags) => renewAll(names, flags, terminal));
    program
      .command("list")
      .description("list certificates and their expiry dates")
      .option("--dir <folder>", "certificate directory", "certificates")
      .option("--json", "output as JSON")
      .action((flags: CertificatesFlags) => list(flags, terminal));
    addVerbNames(program, "--name", ["node", "client"]);
  },
};

async function make(
  kind: CertificateKind,
  { dir, days, name: asked = "", host, json }: CertificatesFlags,
  terminal: Terminal,
): Promise<void> {
  const name = kind === "ca" ? CA : fileName(asked);
  const hosts = (host ?? []).flatMap((one) => one.split(",")).map((one) => one.trim());
  checkFree(dir, name);
  const issuer = kind === "ca" ? undefined : await readIssued(dir, CA);
  const times = timesOf(days, issuer);
  await writeIssued(dir, name, await issue({ kind, name: asked, hosts, ...times }, issuer));
  const file = pathOf(dir, name);
  const settings = settingsFor(dir, name, kind);
  if (json === true) {
    return terminal.print(JSON.stringify({ file, kind, untilMs: times.untilMs, settings }));
  }
  // A comment, since what is printed may be appended to a file of properties.
  terminal.print(`# ${file} is valid until ${dayOf(times.untilMs)}. ${PLACES[kind]}`);
  for (const [key, value] of Object.entries(settings)) terminal.print(`${key}=${value}`);
}

async function renewAll(
  names: readonly string[],
  { dir, days, json }: CertificatesFlags,
  terminal: Terminal,
): Promise<void> {
  const renewed: Pick<FoundCertificate, "file" | "untilMs">[] = [];
  for (const name of names) {
    const old = await readIssued(dir, name);
    const issuer = name === CA ? undefined : await readIssued(dir, CA);
    const times = timesOf(name === CA ? Math.max(days, CA_DAYS) : days, issuer);
    await writeIssued(dir, name, await renew(old, times, issuer));
    const file = pathOf(dir, name);
    renewed.push({ file, untilMs: times.untilMs });
    if (json === true) continue;
    const next =
      name === CA
        ? "Distribute it to all nodes and clients before the old one expires; certificates it " +
          "signed stay valid."
        : "Replace the copies of the old certificate: nodes reload it without a restart.";
    terminal.print(`${file} is valid until ${dayOf(times.untilMs)}. ${next}`);
  }
  if (json === true) terminal.print(JSON.stringify({ renewed }));
}

async function list({ dir, json }: CertificatesFlags, terminal: Terminal): Promise<void> {
  const found = await listCertificates(dir);
  if (json === true) return terminal.print(JSON.stringify({ certificates: found }));
  const columns = [
    { title: "NAME", width: 15 },
    { title: "KIND", width: 6 },
    { title: "VALID-UNTIL", width: 11 },
    { title: "HOSTS", width: 5, isRagged: true },
  ];
  const soonMs = systemClock.now() + SOON_MS;
  printTable(
    terminal,
    columns,
    found.map(({ name, kind, hosts, untilMs }) => {
      const until: Cell =
        untilMs < soonMs ? { value: dayOf(untilMs), look: "warning" } : dayOf(untilMs);
      return [name, kind, until, hosts.join(", ")];
    }),
  );
}

/** No certificate outlives the one that has signed it. */
function timesOf(days: number, issuer: Issued | undefined): { nowMs: number; untilMs: number } {
  if (days < 1) throw new Failure("--days must be at least 1");
  if (days > DAYS_MAX) throw new Failure(`--days must be at most ${DAYS_MAX}`);
  const nowMs = systemClock.now();
  const endMs =
    issuer === undefined ? Number.POSITIVE_INFINITY : readCertificate(issuer.certificate).untilMs;
  if (endMs <= nowMs) {
    throw new Failure(
      "The CA certificate has expired: renew it with `odradek certificates renew ca`",
    );
  }
  return { nowMs, untilMs: Math.min(nowMs + days * DAY_MS, endMs) };
}

function fileName(name: string): string {
  if (/^[\w@][\w.@-]*$/.test(name) && name !== CA) return name;
  const takes = 'use only letters, digits and . _ - @; "ca" is reserved';
  throw new Failure(`Cannot use the name "${name}": ${takes}`);
}
