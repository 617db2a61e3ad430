// Prints the records of commands with their keys and values decoded through a schema registry.

import { reason } from "@odradek/base";
import type { Letter } from "@odradek/operations/dead_letters/letter";
import { RegistryUnavailable, recordDecoder } from "@odradek/serdes";
import type { PrintedRecord } from "../console/formatter.ts";
import {
  type FormatFlags,
  formatterProperties,
  type PrintOptions,
  printRecord,
  reportUnformatted,
} from "../console/formatters.ts";
import type { ConnectionProfile } from "../profiles/selection.ts";
import type { Terminal } from "../terminal.ts";
import { openRegistry } from "./open_registry.ts";
import { throwAsFailure } from "./registry_failure.ts";
import type { RegistryFlags } from "./registry_flags.ts";

/** A key or value without a schema id, or with a deserializer of its own, is printed as usual. */
export async function decodingPrinter(
  flags: RegistryFlags & FormatFlags,
  options: PrintOptions,
  profile?: ConnectionProfile,
): Promise<(record: PrintedRecord) => Promise<void>> {
  const jsonOf = await partDecoder(flags, await formatterProperties(flags), profile);
  return async (record) => {
    // Keys are often binary numbers, whose leading zero only looks like a schema id.
    const keyJson = await jsonOf(record, "key").catch(rethrowIfUnavailable);
    let valueJson: string | undefined;
    try {
      valueJson = await jsonOf(record, "value");
    } catch (error) {
      rethrowIfUnavailable(error);
      return reportUnformatted(record, error, options);
    }
    printRecord({ ...record, keyJson, valueJson }, options);
  };
}

interface LetterDecoding {
  readonly properties: ReadonlyMap<string, string>;
  readonly terminal: Terminal;
  readonly profile: ConnectionProfile | undefined;
}

/** A letter that cannot be decoded is printed as it is, since that may be why it failed. */
export async function letterDecoder(
  flags: RegistryFlags,
  { properties, terminal, profile }: LetterDecoding,
): Promise<(letter: Letter) => Promise<Pick<PrintedRecord, "keyJson" | "valueJson">>> {
  const jsonOf = await partDecoder(flags, properties, profile);
  return async ({ record, topic }) => {
    // The subject belongs to the source topic.
    const original = { ...record, topic };
    const keyJson = await jsonOf(original, "key").catch(rethrowIfUnavailable);
    const valueJson = await jsonOf(original, "value").catch((error: unknown) => {
      rethrowIfUnavailable(error);
      const where = `offset ${record.offset} of ${record.topic}-${record.partition}`;
      terminal.remark(`Cannot decode the value at ${where}: ${reason(error)}`, "warning");
      return undefined;
    });
    return { keyJson, valueJson };
  };
}

async function partDecoder(
  flags: RegistryFlags,
  properties: ReadonlyMap<string, string>,
  profile: ConnectionProfile | undefined,
) {
  const decoder = recordDecoder(await openRegistry(flags, profile));
  return async (record: PrintedRecord, part: "key" | "value"): Promise<string | undefined> => {
    const { topic, headers, [part]: bytes } = record;
    if (bytes === null || properties.has(`${part}.deserializer`)) return undefined;
    return (await decoder.decode(bytes, { topic, isKey: part === "key", headers }))?.json;
  };
}

/** Skipping would lose a good record. */
function rethrowIfUnavailable(error: unknown): undefined {
  if (error instanceof RegistryUnavailable) throwAsFailure(error);
}
