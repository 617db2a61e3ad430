// Works on the text of valid JSON. Parsing would round numbers, and reorder or drop keys.

/** The index after the string that starts at `start`. */
function stringEnd(json: string, start: number): number {
  let at = start + 1;
  while (json[at] !== '"') at += json[at] === "\\" ? 2 : 1;
  return at + 1;
}

/** Removes the whitespace between tokens. */
export function compactJson(json: string): string {
  let compact = "";
  let at = 0;
  for (let quote = json.indexOf('"'); quote >= 0; quote = json.indexOf('"', at)) {
    const end = stringEnd(json, quote);
    compact += json.slice(at, quote).replaceAll(/\s+/g, "") + json.slice(quote, end);
    at = end;
  }
  return compact + json.slice(at).replaceAll(/\s+/g, "");
}

/** The members of an object, or the elements of an array with an empty name. */
export function* memberSources(json: string): Generator<{ name: string; source: string }> {
  let [depth, start, name] = [0, 0, ""];
  for (let at = 0; at < json.length; at++) {
    const character = json[at] as string;
    if (character === '"') at = stringEnd(json, at) - 1;
    else if (depth === 1 && ":,]}".includes(character)) {
      const source = json.slice(start, at).trim();
      if (character === ":") name = JSON.parse(source);
      else if (source !== "") yield { name, source };
      start = at + 1;
    } else if ("[{".includes(character) && ++depth === 1) start = at + 1;
    else if ("]}".includes(character)) depth--;
  }
}
