// Patterns of keys or topics, where `*` is any string: `zookeeper.*`, `*.interval.requests`.

/** Whether any of the patterns is the name. */
export function matchesAny(patterns: readonly string[], name: string): boolean {
  return patterns.some((pattern) => matches(pattern, name));
}

function matches(pattern: string, name: string): boolean {
  const [head = "", ...middle] = pattern.split("*");
  const tail = middle.pop();
  if (tail === undefined) return name === pattern;
  let position = head.length;
  for (const part of middle) {
    const index = name.indexOf(part, position);
    if (index < 0) return false;
    position = index + part.length;
  }
  return name.length >= position + tail.length && name.startsWith(head) && name.endsWith(tail);
}
