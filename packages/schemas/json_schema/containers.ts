// Compares the keywords of objects and arrays. A member that a schema does not list is still
// described by it: by `patternProperties`, by `additionalProperties`, or by accepting anything. An
// open object therefore accepts a future property with any value, and so cannot gain it.

import { type Incompatibilities, merged } from "../comparison.ts";
import { quoted } from "../invalid_schema.ts";
import { isJsonArray, isJsonObject, type JsonNode, type JsonMembers } from "../json.ts";
import { below, changed, type KeywordPair, objectAt } from "./keywords.ts";
import type { PropertyPatterns } from "./patterns.ts";

export interface ContainerPair extends KeywordPair {
  /** Compares two subschemas. */
  accepts(reader: JsonNode, writer: JsonNode, path: string): Incompatibilities;
  readonly patterns: PropertyPatterns;
}

/** A property or an item of a tuple. */
interface Slot {
  readonly noun: "PROPERTY" | "ITEM";
  readonly path: string;
  /** The schemas that list it. */
  readonly read: JsonNode | undefined;
  readonly written: JsonNode | undefined;
  /** What describes it in a schema that does not list it. */
  fallback(schema: JsonMembers): JsonNode;
}

export function compareObjects(pair: ContainerPair): Incompatibilities {
  const { reader, writer, path, comparison } = pair;
  const [read, written] = [objectAt(reader, "properties"), objectAt(writer, "properties")];
  const properties = [...new Set([...read.keys(), ...written.keys()])].map((name) =>
    compareSlot(pair, {
      noun: "PROPERTY",
      path: below(path, "properties", name),
      read: read.get(name),
      written: written.get(name),
      fallback: (schema) => pair.patterns.find(schema, name) ?? additional(schema),
    }),
  );
  const names = (schema: JsonMembers): JsonNode => schema.get("propertyNames") ?? true;
  return merged([
    compareRequired(pair),
    ...properties,
    ...(comparison.policy === "LENIENT"
      ? []
      : [...compareUnlisted(pair), ...compareOverlaps(pair)]),
    ...compareDependencies(pair),
    pair.accepts(names(reader), names(writer), below(path, "propertyNames")),
  ]);
}

function additional(schema: JsonMembers): JsonNode {
  return schema.get("additionalProperties") ?? true;
}

function compareSlot(pair: ContainerPair, slot: Slot): Incompatibilities {
  const { readerName, writerName, policy, budget } = pair.comparison;
  const { noun, path, read, written } = slot;
  budget.spend();
  const isInBoth = read !== undefined && written !== undefined;
  if (!isInBoth && policy === "LENIENT" && noun === "PROPERTY") return [];
  const [reader, writer] = [
    read ?? slot.fallback(pair.reader),
    written ?? slot.fallback(pair.writer),
  ];
  const problems = pair.accepts(reader, writer, path);
  if (problems.length === 0) return problems;
  const others = noun === "ITEM" ? "further items" : "additional properties";
  if (written === undefined && writer === true) {
    const message = `${path} is only in ${readerName}, but ${writerName} allows any ${others}`;
    return [{ reason: `${noun}_ADDED_TO_OPEN_CONTENT_MODEL`, message }];
  }
  if (read === undefined && reader === false) {
    const message = `${path} is only in ${writerName}, but ${readerName} allows no ${others}`;
    return [{ reason: `${noun}_REMOVED_FROM_CLOSED_CONTENT_MODEL`, message }];
  }
  return problems;
}

function compareUnlisted(pair: ContainerPair): Incompatibilities[] {
  const { reader, writer, path } = pair;
  const [read, written] = [
    objectAt(reader, "patternProperties"),
    objectAt(writer, "patternProperties"),
  ];
  const byPattern = [...new Set([...read.keys(), ...written.keys()])].map((pattern) =>
    pair.accepts(
      read.get(pattern) ?? additional(reader),
      written.get(pattern) ?? additional(writer),
      below(path, "patternProperties", pattern),
    ),
  );
  const rest = pair.accepts(additional(reader), additional(writer), path);
  const reason = "ADDITIONAL_PROPERTIES_NARROWED";
  return [...byPattern, rest.length === 0 ? [] : changed(pair, "additionalProperties", reason)];
}

/** A pattern also constrains the listed properties whose names it matches. */
function compareOverlaps({
  reader,
  writer,
  path,
  patterns,
  accepts,
}: ContainerPair): Incompatibilities[] {
  return [...objectAt(writer, "properties")].flatMap(([name, listed]) =>
    [...patterns.matching(reader, name)].map((read) => {
      const written = new Map([["allOf", [listed, ...patterns.matching(writer, name)]]]);
      return accepts(read, written, below(path, "properties", name));
    }),
  );
}

function compareRequired({ reader, writer, path, comparison }: KeywordPair): Incompatibilities {
  const { readerName, writerName, budget } = comparison;
  const [read, written] = [namesIn(reader.get("required")), namesIn(writer.get("required"))];
  budget.spend(read.size + written.size);
  const properties = objectAt(reader, "properties");
  const problem = `is required without a default in ${readerName}, but optional in ${writerName}`;
  return [...read.difference(written)]
    .filter((name) => !objectAt(properties, name).has("default"))
    .map((name) => ({
      reason: "REQUIRED_ATTRIBUTE_ADDED",
      message: `${below(path, "properties", name)} ${problem}`,
    }));
}

/** Draft 2019-09 has split `dependencies` into `dependentRequired` and `dependentSchemas`. */
function compareDependencies(pair: ContainerPair): Incompatibilities[] {
  const { readerName, writerName, budget } = pair.comparison;
  const keywords = ["dependencies", "dependentRequired", "dependentSchemas"];
  return keywords.flatMap((keyword) =>
    [...objectAt(pair.reader, keyword)].map(([name, read]) => {
      const path = below(pair.path, keyword, name);
      const written = keywords.map((one) => objectAt(pair.writer, one).get(name));
      if (!isJsonArray(read)) {
        return pair.accepts(
          read,
          written.find((one) => isJsonObject(one) || one === false) ?? true,
          path,
        );
      }
      const known = namesIn(written.find(isJsonArray));
      budget.spend(1 + read.length + known.size);
      return [...namesIn(read).difference(known)].map((added) => ({
        reason: "DEPENDENCY_ARRAY_EXTENDED",
        message: `${path} requires ${quoted(added)} in ${readerName}, but not in ${writerName}`,
      }));
    }),
  );
}

function namesIn(list: JsonNode | undefined): ReadonlySet<string> {
  return new Set(isJsonArray(list) ? list.filter((name) => typeof name === "string") : []);
}

export function compareArrays(pair: ContainerPair): Incompatibilities {
  const [read, written] = [tupleOf(pair.reader), tupleOf(pair.writer)];
  const items = Array.from({ length: Math.max(read.length, written.length) }, (_, i) =>
    compareSlot(pair, {
      noun: "ITEM",
      path: below(pair.path, "items", i),
      read: read[i],
      written: written[i],
      fallback: furtherItems,
    }),
  );
  const path = below(pair.path, items.length === 0 ? "items" : "additionalItems");
  return merged([
    ...items,
    pair.accepts(furtherItems(pair.reader), furtherItems(pair.writer), path),
  ]);
}

/** Since draft 2020-12, a tuple is `prefixItems`, and `items` replaces `additionalItems`. */
export function tupleOf(schema: JsonMembers): readonly JsonNode[] {
  return [schema.get("prefixItems"), schema.get("items")].find(isJsonArray) ?? [];
}

function furtherItems(schema: JsonMembers): JsonNode {
  const items = schema.get("items");
  return (isJsonArray(items) ? schema.get("additionalItems") : items) ?? true;
}
