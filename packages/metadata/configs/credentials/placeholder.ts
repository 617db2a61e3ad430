// Recognizes template variables that no tool has substituted. As a credential, such a string would
// let in everyone who has seen the template.

/** The syntax for messages, which must not quote the credential, and its pattern. */
const PLACEHOLDERS: readonly (readonly [syntax: string, pattern: RegExp])[] = [
  // Java, shells, Compose, config providers, GitHub Actions.
  [`\${…}`, /\$\{[^}]{1,1024}\}/],
  // Kubernetes, command substitution.
  ["$(…)", /\$\([A-Za-z_][^)]{1,1024}\)/],
  // Helm, Jinja.
  ["{{…}}", /\{\{[^}]{1,1024}\}\}/],
  // These two count only as the whole value, since real passwords often contain $ or %.
  ["$NAME", /^\$(?:[A-Z][A-Z0-9_]+|(?=\w*?(?:[Pp]ass|[Pp]wd|[Ss]ecret|[Tt]oken))[A-Za-z_]\w*)$/],
  ["%NAME%", /^%[A-Z][A-Z0-9_]+%$/],
];

/** The syntax of the first placeholder in a credential, such as `${…}`; undefined: it has none. */
export function placeholderIn(credential: string): string | undefined {
  const trimmed = credential.trim();
  return PLACEHOLDERS.find(([, pattern]) => pattern.test(trimmed))?.[0];
}

/** The part of an error message that follows the name of the credential. */
export function placeholderProblem(credential: string, override: string): string | undefined {
  const syntax = placeholderIn(credential);
  if (syntax === undefined) return undefined;
  return (
    `contains a placeholder (${syntax}) that was not substituted; ` +
    `write the real value, or set ${override} if this is the real value`
  );
}
