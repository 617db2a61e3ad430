// Prints the records of `consume` with their keys and values decoded through a schema registry.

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
import { openRegistry } from "./open_registry.ts";
import { throwAsFailure } from "./registry_failure.ts";
import type { RegistryFlags } from "./registry_flags.ts";

/** A key or value without a schema id, or with a deserializer of its own, is printed as usual. */
export async function decodingPrinter(
  flags: RegistryFlags & FormatFlags,
  options: PrintOptions,
  profile?: ConnectionProfile,
): Promise<(record: PrintedRecord) => Promise<void>> {
  const decoder = recordDecoder(await openRegistry(flags, profile));
  const properties = await formatterProperties(flags);
  const jsonOf = async (record: PrintedRecord, part: "key" | "value") => {
    const { topic, headers, [part]: bytes } = record;
    if (bytes === null || properties.has(`${part}.deserializer`)) return undefined;
    return (await decoder.decode(bytes, { topic, isKey: part === "key", headers }))?.json;
  };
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

/** Skipping would lose a good record. */
function rethrowIfUnavailable(error: unknown): undefined {
  if (error instanceof RegistryUnavailable) throwAsFailure(error);
}
