// Subject names and contexts. A subject in context `.ctx` is named `:.ctx:name`, and one in the
// default context has no prefix. `:.ctx:` alone is the scope of the context's config and mode.

export const DEFAULT_CONTEXT = ".";
/** The scope of the default context's config and mode, which the API calls global. */
export const DEFAULT_SCOPE = "";

export interface QualifiedName {
  readonly context: string;
  /** Empty for a context's own scope. */
  readonly name: string;
}

export function splitSubject(subject: string): QualifiedName {
  if (!subject.startsWith(":.")) return { context: DEFAULT_CONTEXT, name: subject };
  const end = subject.indexOf(":", 1);
  if (end < 0) return { context: subject.slice(1), name: "" };
  return { context: subject.slice(1, end), name: subject.slice(end + 1) };
}

export function joinSubject({ context, name }: QualifiedName): string {
  return context === DEFAULT_CONTEXT ? name : `:${context}:${name}`;
}

export function contextOf(subject: string): string {
  return splitSubject(subject).context;
}

/** The full name of a subject that was named within `context`. Its own prefix takes precedence. */
export function qualify(subject: string, context: string): string {
  return joinSubject(subject.startsWith(":.") ? splitSubject(subject) : { context, name: subject });
}

export function isContextScope(scope: string): boolean {
  return splitSubject(scope).name === "";
}

/** The context that a path names as `.ctx`, `ctx` or `:.ctx:`. */
export function contextNamed(name: string): string {
  return contextOf(`:.${name.replace(/^:?\.?/, "")}`);
}
