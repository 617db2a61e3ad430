// What `--key` and `--header` give to every record, whatever its line says.

import type { ProducerRecord } from "@odradek/client";
import { InvalidArgumentError } from "commander";
import { Failure } from "../failure.ts";
import type { LineReaderOptions } from "./line_reader.ts";

type Header = NonNullable<ProducerRecord["headers"]>[number];

export interface FixedParts {
  readonly key?: string | undefined;
  readonly header?: readonly Header[] | undefined;
}

/** `name=value`; the same name may come again. */
export function gatherHeader(text: string, before: readonly Header[] = []): Header[] {
  const at = text.indexOf("=");
  if (at <= 0) throw new InvalidArgumentError("It must be name=value.");
  return [...before, { key: text.slice(0, at), value: text.slice(at + 1) }];
}

/** Failure for a key that lines have as well. */
export function checkFixedParts({ key }: FixedParts, { parseKey }: LineReaderOptions): void {
  if (key === undefined || !parseKey) return;
  throw new Failure("--key and parse.key=true cannot be used together");
}

export function withFixedParts(
  record: Omit<ProducerRecord, "topic">,
  { key, header = [] }: FixedParts,
): Omit<ProducerRecord, "topic"> {
  if (key === undefined && header.length === 0) return record;
  const headers = [...record.headers ?? [], ...header];
  return { ...record, ...(key === undefined ? {} : { key }), headers };
}
