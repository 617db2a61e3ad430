// Looks up record headers by name.

import { Fault } from "@odradek/base";
import { asRejected } from "../../dispatch/rejected.ts";
import { utf8Text } from "../../serdes/utf8.ts";
import type { ConsumerRecord } from "../record.ts";

type WithHeaders = Pick<ConsumerRecord, "headers">;

/** The value of the last header with this name. Undefined if there is none; null if it is null. */
export function headerBytes({ headers }: WithHeaders, name: string): Uint8Array | null | undefined {
  return headers.findLast(({ key }) => key === name)?.value;
}

/**
 * The last header with this name, as a string. Undefined if it is missing or null. Throws Fault
 * "configuration" if it is not UTF-8, which `run` does not retry.
 */
export function headerText(record: WithHeaders, name: string): string | undefined {
  const value = headerBytes(record, name);
  if (value === undefined || value === null) return undefined;
  const text = utf8Text(value);
  if (text !== undefined) return text;
  const message = `Header "${name}" is not valid UTF-8. Read it with headerBytes()`;
  throw asRejected(new Fault("configuration", message));
}
