// Looks up record headers by name.

import type { ConsumerRecord } from "../record.ts";

type WithHeaders = Pick<ConsumerRecord, "headers">;

const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** The value of the last header with this name. Undefined if there is none; null if it is null. */
export function headerBytes({ headers }: WithHeaders, name: string): Uint8Array | null | undefined {
  return headers.findLast(({ key }) => key === name)?.value;
}

/** The last header with this name, as a UTF-8 string. Undefined if it is missing or null. */
export function headerText(record: WithHeaders, name: string): string | undefined {
  const value = headerBytes(record, name);
  return value === undefined || value === null ? undefined : utf8.decode(value);
}
