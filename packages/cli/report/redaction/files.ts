// Chooses how a file of a report is redacted. Configuration that users wrote is parsed and reduced
// to the allow-lists. Then all files, logs above all, are searched for the patterns of secrets.

import { decodeText } from "@odradek/base/texts/decode";
import { redactConfigFile, redactVariable } from "@odradek/metadata/configs/redaction/settings";
import { stringify } from "yaml";
import type { FileContent } from "@odradek/operations/diagnosis/collect/step";
import { CONTAINERS, type ToldContainer } from "@odradek/operations/diagnosis/facts/containers";
import { document } from "@odradek/operations/diagnosis/collect/lines";
import { redacted } from "../redacted.ts";
import { redactCompose } from "./documents.ts";

/** A configuration file that is larger is left out. */
const PARSED_BYTES_MAX = 4 << 20;

export async function* redactedFile(
  content: FileContent,
  file: string,
): AsyncGenerator<Uint8Array> {
  const redactText = parserOf(file);
  if (redactText === undefined) return yield* redacted(content);
  const text = await wholeText(content);
  yield* redacted(typeof text === "string" ? redactText(text) : `# Omitted: ${text.problem}\n`);
}

/** Kubernetes resources are redacted before they are written: see `withoutSecrets`. */
function parserOf(file: string): ((text: string) => string) | undefined {
  if (file === CONTAINERS) return redactContainers;
  if (/^docker\/[^/]+\.json$/i.test(file)) return (text) => redactComposeFile(text, document);
  if (/^docker\/[^/]+$/.test(file)) return (text) => redactComposeFile(text, yaml);
  return file.startsWith("reports/configs/") ? redactConfigFile : undefined;
}

function redactContainers(text: string): string {
  const containers = JSON.parse(text) as readonly ToldContainer[];
  return document(
    containers.map((one) => ({ ...one, environment: one.environment.map(redactVariable) })),
  );
}

function redactComposeFile(text: string, write: (value: unknown) => string): string {
  const value = redactCompose(text);
  if (value !== undefined) return write(value);
  return "# Omitted: the file is not one valid YAML document, so it cannot be redacted\n";
}

function yaml(value: unknown): string {
  return stringify(value, { lineWidth: 0 });
}

async function wholeText(content: FileContent): Promise<string | { readonly problem: string }> {
  const tooLarge = { problem: `the file has more than ${PARSED_BYTES_MAX} bytes` };
  if (typeof content === "string") return content.length > PARSED_BYTES_MAX ? tooLarge : content;
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  for await (const piece of content instanceof Uint8Array ? [content] : content) {
    bytes += piece.length;
    if (bytes > PARSED_BYTES_MAX) return tooLarge;
    pieces.push(piece);
  }
  try {
    return decodeText(Buffer.concat(pieces));
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    return { problem: `the file cannot be redacted, because ${error.message}` };
  }
}
