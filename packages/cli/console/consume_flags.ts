// The flags of `consume`, and which of them can stand together.

import type { StartOffset } from "@odradek/client";
import {
  type ConsumerProperties,
  consumerProperties,
  resetByFlag,
} from "../client_properties/consumer.ts";
import { parseValue } from "../client_properties/parse.ts";
import { CLIENT_PROPERTIES } from "../client_properties/table.ts";
import { Failure } from "../failure.ts";
import type { RegistryFlags } from "../schemas/registry_flags.ts";
import { checkFormatFlags, type FormatFlags } from "./formatters.ts";

export interface ConsumeFlags extends FormatFlags, RegistryFlags {
  readonly topic?: string;
  readonly include?: string;
  readonly group?: string;
  readonly partition?: number;
  readonly offset?: string;
  readonly fromBeginning?: boolean;
  readonly tail?: number;
  readonly since?: string;
  readonly until?: string;
  readonly key?: string;
  readonly maxMessages?: number;
  readonly timeoutMs?: number;
  readonly isolationLevel?: string;
  readonly skipMessageOnError?: boolean;
}

/** Failure if they contradict each other. */
export function checkConsumeFlags(flags: ConsumeFlags): void {
  const { topic, include, group, partition, offset, fromBeginning = false } = flags;
  if (group !== undefined && partition !== undefined) {
    throw new Failure("Options group and partition cannot be specified together.");
  }
  if ((topic === undefined) === (include === undefined)) {
    throw new Failure("Exactly one of --include/--topic is required.");
  }
  if (partition !== undefined && topic === undefined) {
    throw new Failure("The topic is required when partition is specified.");
  }
  if (offset !== undefined && partition === undefined) {
    throw new Failure("The partition is required when offset is specified.");
  }
  checkFormatFlags(flags);
  if (offset !== undefined && fromBeginning) {
    throw new Failure("from-beginning and offset options cannot be specified together.");
  }
}

/** The properties with the flags that replace them. Throws Failure if they contradict. */
export function propertiesOf(
  flags: ConsumeFlags,
  given: ReadonlyMap<string, string>,
): ConsumerProperties {
  const properties = consumerProperties(given, flags);
  if (flags.partition !== undefined && "group.id" in properties) {
    throw new Failure("The property group.id and --partition cannot be specified together.");
  }
  const { type } = CLIENT_PROPERTIES.consumer["isolation.level"];
  const { isolationLevel: level, fromBeginning } = flags;
  return {
    ...properties,
    ...(level !== undefined && { "isolation.level": parseValue("--isolation-level", level, type) }),
    ...(fromBeginning === true && {
      "auto.offset.reset": resetByFlag("--from-beginning", "earliest", properties),
    }),
  };
}

/** The start that the flags name, if any. Throws Failure for an invalid `--offset`. */
export function startOf({ offset, fromBeginning }: ConsumeFlags): StartOffset | undefined {
  if (fromBeginning === true) return "earliest";
  return offset === undefined ? undefined : parseOffset(offset);
}

function parseOffset(text: string): StartOffset {
  if (text === "earliest" || text === "latest") return text;
  if (/^\d+$/.test(text)) return Number(text);
  throw new Failure(
    `The provided offset value '${text}' is incorrect. Valid values are 'earliest', 'latest', ` +
      "or a non-negative long.",
  );
}
