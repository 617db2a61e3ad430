// Substitutes Java system properties in the option values of a JAAS file, as Java's ConfigFile
// does. Kafka does not do this for `sasl.jaas.config`.

import { describeOption, type JaasEntry, JaasSyntax } from "../security/jaas.ts";

/** Java leaves `${{…}}` alone, and everything after a `${` that is never closed. */
const PROPERTY = /\$\{\{[\s\S]*?(?:\}\}|$)|\$\{([^}]*)(\}|$)/g;

/** Throws JaasSyntax if a property is not set, or if a value becomes empty. */
export function withJavaProperties(
  entry: JaasEntry,
  properties: ReadonlyMap<string, string>,
): JaasEntry {
  const options = [...entry.options].map(([option, written], index) => {
    const subject = `${describeOption(option, index)} in the entry at line ${entry.line}`;
    const value = written.replaceAll(PROPERTY, (whole, name?: string, end?: string) => {
      if (name === undefined || end === "") return whole;
      const found = name === "/" ? "/" : properties.get(name);
      if (found === undefined) throw new JaasSyntax(`${subject} ${missingProperty(name)}`);
      return found;
    });
    if (value === "" && written !== "") {
      throw new JaasSyntax(`${subject} is empty after substitution; give its property a value`);
    }
    return [option, value] as const;
  });
  return { ...entry, options: new Map(options) };
}

/** Anything but a plain name may hold a secret, as `${PASSWORD:-secret}` does. */
function missingProperty(name: string): string {
  if (/^[\w.]{1,200}$/.test(name)) {
    return `refers to the Java property ${name}, which is not set; add -D${name}=… to KAFKA_OPTS`;
  }
  return (
    `contains \${…}, which names no Java property that is set; a JAAS file can refer only to ` +
    "-Dname=value in KAFKA_OPTS, not to config providers or environment variables"
  );
}
