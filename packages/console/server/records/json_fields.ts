// Reads fields of a JSON value by their paths. Numbers keep their digits, so 64-bit ids stay exact.

/** ES2026, which the compiler does not know yet. */
const { rawJSON, isRawJSON } = JSON as unknown as {
  rawJSON(text: string | undefined): unknown;
  isRawJSON(value: unknown): boolean;
};

export interface JsonField {
  /** A string as it is, and any other value as JSON. */
  readonly text: string;
  readonly isNumber: boolean;
}

/** Returns all fields at a path. There can be several if it leads through an array. */
export type FieldReader = (path: string) => readonly JsonField[];

/**
 * Parses `json` at most once. A path is such as `items.0.sku` or `$.items[0].sku`. `items.sku` and
 * `items[*].sku` select the field of every element.
 */
export function fieldReader(json: string | undefined): FieldReader {
  let parsed: { readonly root: unknown } | undefined;
  return (path) => {
    parsed ??= { root: parse(json?.trimStart() ?? "") };
    const dotted = path
      .trim()
      .replace(/\[(\d+|\*)?\]/g, (_, index = "*") => `.${index}`)
      .replace(/^\$?\./, "");
    return fieldsAt(parsed.root, dotted === "" ? [] : dotted.split(".")).map((found) => ({
      text: typeof found === "string" ? found : JSON.stringify(found),
      isNumber: typeof found === "number" || isRawJSON(found),
    }));
  };
}

/** The fields at one path, as the text of one cell. */
export function cellText(fields: readonly JsonField[]): string | null {
  return fields.length === 0 ? null : fields.map(({ text }) => text).join(", ");
}

/** The payload of the envelope that Kafka Connect's JsonConverter writes. */
export function envelopePayload(json: string): string | undefined {
  const isEnvelope = /^\s*\{\s*"schema"\s*:\s*(\{|null)/.test(json);
  return isEnvelope ? fieldReader(json)("payload")[0]?.text : undefined;
}

/** Decodes the escapes of visible non-ASCII characters in JSON, as Python writes them. */
export function withoutUnicodeEscapes(text: string): string {
  if (!text.includes("\\u") || !/^\s*["[{]/.test(text)) return text;
  const escapes = /\\\\|\\ud[89ab][\da-f]{2}\\ud[c-f][\da-f]{2}|\\u[\da-f]{4}/gi;
  return text.replace(escapes, (found) => {
    const character: string = JSON.parse(`"${found.toLowerCase()}"`);
    return /[\p{ASCII}\p{C}\p{Z}]/u.test(character) ? found : character;
  });
}

function parse(json: string): unknown {
  try {
    return JSON.parse(json, (_, value: unknown, context?: { readonly source?: string }) =>
      typeof value === "number" ? rawJSON(context?.source) : value,
    );
  } catch {
    return undefined;
  }
}

/** A name can itself contain dots, as the branch of an Avro union does. */
function fieldsAt(value: unknown, steps: readonly string[]): unknown[] {
  if (steps.length === 0) return value === undefined ? [] : [value];
  if (typeof value !== "object" || value === null || isRawJSON(value)) return [];
  for (let count = 1; count <= steps.length; count++) {
    const name = steps.slice(0, count).join(".");
    if (!Object.hasOwn(value, name)) continue;
    const found = fieldsAt(Reflect.get(value, name), steps.slice(count));
    if (found.length > 0) return found;
  }
  if (steps[0] === "*") return Object.values(value).flatMap((one) => fieldsAt(one, steps.slice(1)));
  if (!Array.isArray(value)) return [];
  return value.flatMap((one) => (Array.isArray(one) ? [] : fieldsAt(one, steps)));
}
