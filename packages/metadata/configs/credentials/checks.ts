// Checks of the credentials in the configuration of a node or a client. They see the final values,
// after references and Java properties have been substituted.

import { brokerDefinition, withoutListener } from "../catalogue.ts";
import type { ResolvedConfig } from "../resolved_config.ts";
import { describeOption, type JaasEntry, JaasSyntax, parseJaasEntry } from "../security/jaas.ts";
import { placeholderProblem } from "./placeholder.ts";

export const ALLOW_PLACEHOLDERS = "odradek.allow.placeholder.credentials";
const JAAS_CONFIG = "sasl.jaas.config";

/** Why a JAAS entry cannot be used; undefined if it can. */
export function problemOfJaasEntry(entry: JaasEntry, config: ResolvedConfig): string | undefined {
  for (const [index, [name, value]] of [...entry.options].entries()) {
    const problem = problemOf(name, config) ?? problemOf(value, config);
    if (problem !== undefined) return `${describeOption(name, index)} ${problem}`;
  }
  return undefined;
}

/** Why the value of a key cannot be used as a credential; undefined for keys of other types. */
export function problemOfPasswordKey(
  name: string,
  text: string,
  config: ResolvedConfig,
): string | undefined {
  const definition = brokerDefinition(name);
  if (definition?.type !== "password" || !definition.hasEffect) return undefined;
  if (withoutListener(name) !== JAAS_CONFIG) {
    const problem = problemOf(text, config);
    return problem && `its value ${problem}`;
  }
  try {
    return problemOfJaasEntry(parseJaasEntry(text), config);
  } catch (error) {
    // The code that uses the entry reports its syntax errors.
    if (error instanceof JaasSyntax) return undefined;
    throw error;
  }
}

/** The first static password that cannot be used. JAAS entries are checked where they are used. */
export function unusableCredential(
  config: ResolvedConfig,
): { readonly name: string; readonly problem: string } | undefined {
  for (const { name, text } of config.settings.values()) {
    if (withoutListener(name) === JAAS_CONFIG) continue;
    const problem = problemOfPasswordKey(name, text, config);
    if (problem !== undefined) return { name, problem };
  }
  return undefined;
}

/** A warning for each PLAIN user whose password Java clients may send as other characters. */
export function nonAsciiWarnings(
  listener: string,
  passwords: ReadonlyMap<string, string>,
): string[] {
  return [...passwords]
    .filter(([, password]) => /\P{ASCII}/u.test(password))
    .map(
      ([user]) =>
        `The PLAIN password of ${user} on listener ${listener} has non-ASCII characters. ` +
        "Java clients read properties files as ISO 8859-1 and fail to authenticate if the file " +
        "is UTF-8: write these characters as \\uXXXX there, or use an ASCII password",
    );
}

function problemOf(credential: string, config: ResolvedConfig): string | undefined {
  if (config.value(ALLOW_PLACEHOLDERS)) return undefined;
  return placeholderProblem(credential, `${ALLOW_PLACEHOLDERS}=true`);
}
