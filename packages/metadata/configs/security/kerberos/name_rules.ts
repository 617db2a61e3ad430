// `sasl.kerberos.principal.to.local.rules`: maps a Kerberos principal to a user name. The first
// rule that applies decides.
//
//   DEFAULT                                   the first component, in the default realm only
//   RULE:[n:format](filter)s/from/to/g/L      for n components; all after the ] is optional

import { Fault } from "@odradek/base";
import { JavaPattern } from "@odradek/base/patterns/java/java_pattern";
import { PatternError } from "@odradek/base/patterns/pattern_error";
import { BadMappingRule, inCase } from "../mapping_rules.ts";

export const NAME_RULES = "sasl.kerberos.principal.to.local.rules";

/** Returns the user name. Throws Fault "configuration" if the principal has none. */
export type KerberosMapping = (principal: string, defaultRealm: string) => string;

/** `parts`: the realm, then the components. Undefined: the rule does not apply. */
type NameRule = (parts: readonly string[], defaultRealm: string) => string | undefined;

const RULE = new RegExp(
  String.raw`^RULE:\[(?<count>\d+):(?<format>[^\]]*)\](?:\((?<filter>[^)]*)\))?` +
    "(?:s/(?<from>[^/]*)/(?<to>[^/]*)/(?<global>g)?)?/?(?<toCase>[LU])?$",
);
const PARAMETER = /\$(\d*)/g;
const COMPONENTS_MAX = 2;

/** Throws BadMappingRule. */
export function readNameRules(texts: readonly string[]): KerberosMapping {
  const rules = texts.map(readRule);
  return (principal, defaultRealm) => {
    const unmapped = (why: string): Fault =>
      new Fault("configuration", `${NAME_RULES} cannot map ${principal}: ${why}`);
    const [name = "", realm, ...rest] = principal.split("@");
    const components = name.split("/");
    const isPlain = rest.length === 0 && !principal.includes("\\") && !realm?.includes("/");
    if (realm === undefined || !isPlain || components.length > COMPONENTS_MAX) {
      throw unmapped("expected name@REALM or name/host@REALM");
    }
    for (const rule of rules) {
      const user = rule([realm, ...components], defaultRealm);
      if (user === undefined) continue;
      if (/[/@]/.test(user)) throw unmapped(`the result ${user} contains / or @`);
      return user;
    }
    throw unmapped(`no rule applies, and the default realm is ${defaultRealm || "not set"}`);
  };
}

function readRule(text: string): NameRule {
  if (text === "DEFAULT") return ([realm, first], own) => (realm === own ? first : undefined);
  const {
    count,
    format,
    filter,
    from,
    to = "",
    global,
    toCase = "",
  } = RULE.exec(text)?.groups ?? {};
  if (format === undefined) {
    throw new BadMappingRule(`"${text}" is neither DEFAULT nor RULE:[n:format](regex)s/from/to/`);
  }
  for (const [parameter, index] of format.matchAll(PARAMETER)) {
    if (index !== "" && Number(index) <= Number(count)) continue;
    throw new BadMappingRule(`${text} has ${parameter} in its format: expected $0 to $${count}`);
  }
  try {
    const pattern = filter === undefined ? undefined : new JavaPattern(filter);
    const options = { isFirstOnly: global === undefined };
    const replace = from === undefined ? undefined : new JavaPattern(from).replacer(to, options);
    return (parts) => {
      if (parts.length - 1 !== Number(count)) return undefined;
      const name = format.replace(PARAMETER, (_, index) => parts[Number(index)] ?? "");
      if (pattern?.matches(name) === false) return undefined;
      return inCase(replace?.(name) ?? name, toCase);
    };
  } catch (cause) {
    if (!(cause instanceof PatternError)) throw cause;
    throw new BadMappingRule(`${text} cannot be used: ${cause.message}`, { cause });
  }
}

/** Why the rules cannot be used; undefined if they can. */
export function problemOfNameRules(texts: readonly string[]): string | undefined {
  try {
    readNameRules(texts);
    return undefined;
  } catch (error) {
    if (error instanceof BadMappingRule) return error.message;
    throw error;
  }
}
