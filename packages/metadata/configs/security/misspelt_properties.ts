// Client properties of TLS and logins that are probably misspelt. A client would ignore them, and
// then fail for a reason that names another key.

import { editDistance } from "@odradek/base/texts/edit_distance";
import { BROKER_CONFIGS, brokerDefinition } from "../catalogue.ts";
import { isIgnored } from "../ignored.ts";
import { nearest } from "../nearest.ts";

const OF_SECURITY = /^(ssl|sasl|security)\./;
/** Nodes do not have these. */
const OF_CLIENTS = ["security.protocol", "sasl.mechanism"];
/** Changes of one character that make a misspelt name of one that begins otherwise. */
const CHANGES_MAX = 2;

/** One line for each, without its value. */
export function misspeltProperties(names: Iterable<string>): string[] {
  const known = [
    ...Object.keys(BROKER_CONFIGS).filter((key) => OF_SECURITY.test(key)),
    ...OF_CLIENTS,
  ];
  return [...names].flatMap((name) => {
    if (known.includes(name) || isIgnored(name) || brokerDefinition(name) !== undefined) return [];
    const meant = nearest(name, known);
    if (meant === undefined) return [];
    if (!OF_SECURITY.test(name) && editDistance(name, meant) > CHANGES_MAX) return [];
    return [`Unknown property ${name} has no effect; did you mean ${meant}?`];
  });
}

/** One warning for each client property with misplaced quotation marks, without its value. */
export function misquotedProperties(properties: ReadonlyMap<string, string>): string[] {
  return [...properties].flatMap(([name, text]) => {
    const problem = quotingNearMiss(name, text.trim());
    return problem === undefined ? [] : `Property ${name} ${problem}`;
  });
}

/** Describes quotation marks that the parser of properties keeps in a security value. */
export function quotingNearMiss(key: string, text: string): string | undefined {
  // The JAAS parser rejects misplaced quotation marks itself.
  if (key === "sasl.jaas.config") return undefined;
  const isQuoted = /^["'“‘„«].*["'”’“»]$/s.test(text);
  if (!isQuoted || !/^(ssl|sasl|delegation)\./.test(key)) return undefined;
  return "is in quotation marks, which become part of the value; remove them";
}
