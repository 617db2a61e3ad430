// Parses JAAS entries, in which Kafka's configuration names users and passwords:
//   org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";
// The grammar is that of Java's parser. What Java would silently cut off is an error here.

import {
  describeToken,
  JaasSyntax,
  type JaasToken,
  JaasTokens,
} from "../credentials/jaas_tokens.ts";

export { JaasSyntax };

export interface JaasEntry {
  /** The name of a Java class, which stands for a mechanism. */
  readonly module: string;
  readonly options: ReadonlyMap<string, string>;
  /** The line on which the entry begins, from 1. */
  readonly line: number;
}

/** A file that Java's property `java.security.auth.login.config` names. */
export interface JaasFile {
  readonly path: string;
  readonly text: string;
  /** Why the file could not be read. It is an error only if a listener needs the file. */
  readonly problem?: string;
  /** The Java system properties that `${name}` refers to. */
  readonly properties?: ReadonlyMap<string, string>;
}

/** The one entry of `sasl.jaas.config`. Throws JaasSyntax. */
export function parseJaasEntry(text: string): JaasEntry {
  const tokens = new JaasTokens(text, { isFile: false });
  const entry = readEntry(tokens);
  if (tokens.current.kind === "end") return entry;
  throw tokens.unexpected("the end of the value, which cannot hold more than one login module");
}

/**
 * The entries of a file as `java.security.auth.login.config` names it, by section:
 * `KafkaServer { … };`. Java properties are not substituted yet. Throws JaasSyntax.
 */
export function parseJaasFile(text: string): ReadonlyMap<string, readonly JaasEntry[]> {
  const tokens = new JaasTokens(text, { isFile: true });
  const sections = new Map<string, readonly JaasEntry[]>();
  while (tokens.current.kind !== "end") {
    const name = tokens.word("the name of a section");
    if (sections.has(name.text)) throw duplicateSection(name);
    tokens.sign("{", "{ after the name of the section");
    const entries: JaasEntry[] = [];
    while (!tokens.skip("}")) entries.push(readEntry(tokens, "a login module or }"));
    tokens.sign(";", "; after }");
    sections.set(name.text, entries);
  }
  return sections;
}

/**
 * The name of an option for messages, or its position. Where quotes are wrong, a part of a password
 * is parsed as an option, so only well-known names are shown.
 */
export function describeOption(name: string, index: number): string {
  const isKnown =
    /^(username|password|keyTab|principal|client(Id|Secret)|user_[\w.@-]+|unsecured\w+)$/.test(
      name,
    );
  return isKnown ? name : `option ${index + 1}`;
}

const FLAGS = ["required", "requisite", "sufficient", "optional"];

function readEntry(tokens: JaasTokens, expected = "a login module"): JaasEntry {
  const { text: module, line } = tokens.word(expected);
  const expectedFlag = `one of ${FLAGS.join(", ")} after the login module`;
  if (!FLAGS.includes(tokens.current.text.toLowerCase())) throw tokens.unexpected(expectedFlag);
  tokens.word(expectedFlag);
  const options = new Map<string, string>();
  while (!tokens.skip(";")) {
    const { text: name } = tokens.word("an option or the ; that ends the entry");
    const option = describeOption(name, options.size);
    tokens.sign("=", `= after ${option}`);
    options.set(name, tokens.word(`the value of ${option} in double quotes`).text);
  }
  return { module, options, line };
}

function duplicateSection(name: JaasToken): JaasSyntax {
  const problem = `a second section with the same name, ${describeToken(name)}; merge them`;
  return JaasSyntax.at(name, problem);
}
