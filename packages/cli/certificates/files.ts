// The folder of `certificates`: ca.pem for everybody, ca.key to sign with, and NAME.pem with the
// key and the certificate of a node or a client.

import { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readdir, rename, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { Fault, reason } from "@odradek/base";
import { shellWord } from "@odradek/base/texts/shell_word";
import { Failure } from "../failure.ts";
import { readText } from "../flags/text_file.ts";
import type { CertificateKind, Issued } from "./issue.ts";

export const CA = "ca";

/** Only the owner reads keys. */
const SECRET = 0o600;
const PUBLIC = 0o644;

export interface FoundCertificate {
  readonly file: string;
  readonly name: string;
  readonly kind: CertificateKind;
  readonly hosts: readonly string[];
  /** Wall clock, ms. */
  readonly untilMs: number;
}

export function pathOf(dir: string, name: string): string {
  return join(dir, `${name}.pem`);
}

/** Writes a new certificate, or one in the place of the old. Throws Fault "disk". */
export async function writeIssued(
  dir: string,
  name: string,
  { certificate, key }: Issued,
): Promise<void> {
  await mkdir(dir, { recursive: true });
  if (name !== CA) return await replace(pathOf(dir, name), key + certificate, SECRET);
  await replace(join(dir, `${CA}.key`), key, SECRET);
  await replace(pathOf(dir, CA), certificate, PUBLIC);
}

/** Nodes may read the file at any time: it is never there in parts. */
async function replace(path: string, text: string, mode: number): Promise<void> {
  try {
    await writeFile(`${path}.new`, text, { mode });
    await rename(`${path}.new`, path);
  } catch (error) {
    throw new Fault("disk", `Cannot write "${path}": ${reason(error)}`, { cause: error });
  }
}

/** Throws Failure for a name that is taken: its certificate is renewed, not made again. */
export function checkFree(dir: string, name: string): void {
  if (!existsSync(pathOf(dir, name))) return;
  throw new Failure(
    `"${pathOf(dir, name)}" already exists: ` +
      `renew it with \`odradek certificates renew ${shellWord(name)}\``,
  );
}

/** Throws Failure if the folder has none, and Fault "configuration" if it cannot be read. */
export async function readIssued(dir: string, name: string): Promise<Issued> {
  const path = pathOf(dir, name);
  if (!existsSync(path)) {
    const remedy =
      name === CA
        ? "create it with `odradek certificates ca`"
        : "`odradek certificates list` shows the existing certificates";
    throw new Failure(`"${path}" does not exist: ${remedy}`);
  }
  const text = await readText(path);
  const key = name === CA ? await readText(join(dir, `${CA}.key`)) : text;
  return { certificate: partOf(text, "CERTIFICATE", path), key: partOf(key, "PRIVATE KEY", path) };
}

function partOf(text: string, label: string, path: string): string {
  const [begin, end] = ["BEGIN", "END"].map((word) => `-----${word} [A-Z ]*${label}-----`);
  const [part] = new RegExp(`${begin}[^-]+${end}\\n?`).exec(text) ?? [];
  if (part !== undefined) return part;
  throw new Fault("configuration", `Cannot read "${path}": it contains no ${label}`);
}

/** All certificates of the folder, by name. */
export async function listCertificates(dir: string): Promise<FoundCertificate[]> {
  let files: string[];
  try {
    files = await readdir(dir);
  } catch (error) {
    throw new Fault("configuration", `Cannot read "${dir}": ${reason(error)}`, { cause: error });
  }
  const found: FoundCertificate[] = [];
  for (const file of files.filter((one) => one.endsWith(".pem")).sort()) {
    const path = join(dir, file);
    const name = basename(file, ".pem");
    const certificate = partOf(await readText(path), "CERTIFICATE", path);
    found.push({ file: path, name, ...readCertificate(certificate) });
  }
  return found;
}

const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";

export function readCertificate(pem: string): Pick<FoundCertificate, "kind" | "hosts" | "untilMs"> {
  const { ca, keyUsage, subjectAltName = "", validToDate } = new X509Certificate(pem);
  const isNode = (keyUsage as readonly string[] | undefined)?.includes(SERVER_AUTH) === true;
  return {
    kind: ca ? "ca" : isNode ? "node" : "client",
    hosts: subjectAltName
      .split(", ")
      .filter((one) => one !== "")
      .map((one) => one.replace(/^(DNS|IP Address):/, "")),
    untilMs: validToDate.getTime(),
  };
}
