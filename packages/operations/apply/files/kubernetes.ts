// Kubernetes' rules for documents: lists, metadata, null fields and the types of unquoted scalars.

import type { YamlValue } from "./yaml_value.ts";

export function kindOf(resource: YamlValue): string {
  return resource.required("kind").string();
}

export function nameOf(resource: YamlValue): string {
  return resource.required("metadata").required("name").nonEmptyString();
}

/** A string below `metadata`; undefined if it is absent or empty. */
export function metadataOf(resource: YamlValue, ...path: readonly string[]): string | undefined {
  const value = path.reduce((parent, key) => parent?.optional(key), resource.optional("metadata"));
  return value?.string() || undefined;
}

/** The document itself, or the items of a list, which may be lists too. */
export function resourcesIn(document: YamlValue): YamlValue[] {
  if (!kindOf(document).endsWith("List")) return [document];
  const isKnownList = /^(KafkaTopic|KafkaUser|Secret)?List$/.test(kindOf(document));
  if (!isKnownList && !document.mapping().has("items")) return [document];
  return document.required("items").list().flatMap(resourcesIn);
}

/** Kubernetes treats a null field as absent. */
export function withoutNulls(value: YamlValue): YamlValue {
  const { content } = value;
  if (Array.isArray(content)) return value.with(content.map(withoutNulls));
  if (!(content instanceof Map)) return value;
  const present = [...value.mapping()].filter(([, one]) => one.content !== null);
  return value.with(new Map(present.map(([key, one]) => [key, withoutNulls(one)])));
}

/** Respells unquoted numbers and booleans as in the JSON that kubectl makes of YAML 1.1. */
export function withJsonScalars(value: YamlValue): YamlValue {
  const { content, isPlain } = value;
  if (Array.isArray(content)) return value.with(content.map(withJsonScalars));
  if (content instanceof Map) {
    return value.with(new Map(Array.from(content, ([key, one]) => [key, withJsonScalars(one)])));
  }
  return isPlain && content !== null ? value.with(jsonSpelling(value.string())) : value;
}

function jsonSpelling(text: string): string {
  if (/^([yY]|[yY]es|YES|[oO]n|ON|True|TRUE)$/.test(text)) return "true";
  if (/^([nN]|[nN]o|NO|[oO]ff|OFF|False|FALSE)$/.test(text)) return "false";
  if (text.startsWith("_")) return text;
  const sign = text.startsWith("-") ? "-" : "";
  const digits = text.replace(/^[-+]/, "").replaceAll("_", "");
  if (/^(0x[\da-f]+|0o[0-7]+|0b[01]+|\d+)$/i.test(digits)) {
    return sign + BigInt(digits.replace(/^0(?=[0-7]+$)/, "0o"));
  }
  const isFloat = /^(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i.test(digits);
  return isFloat && Number.isFinite(Number(digits)) ? `${Number(sign + digits)}` : text;
}
