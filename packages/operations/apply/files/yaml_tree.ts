// Builds the values of YAML files: resolves aliases and merge keys, and limits their total size.

import { exceedsLimit, LARGE_INPUT_REMEDY } from "../../input_limits.ts";
import { unpack, type YamlNode, YamlSyntax } from "./yaml_syntax.ts";
import { invalidAt, quoted, type YamlContent, YamlValue } from "./yaml_value.ts";

/** An export of 100,000 topics with five configs each. */
const VALUES_MAX = 1_000_000;
/** A longer scalar counts as several values, because each of its aliases is copied into a plan. */
const CHARACTERS_PER_VALUE = 64;

/** Reads the files of one run. */
export class YamlReader {
  /** `size` is the number of values that an alias stands for. */
  readonly #anchors = new Map<string, { readonly value: YamlValue; readonly size: number }>();
  #values = 0;
  #source = "";

  /** The documents that are not empty. Throws Fault "configuration" for invalid YAML. */
  *documents(text: string, file: string): Generator<YamlValue> {
    this.#source = `"${file}", line `;
    // Files that were concatenated have a byte order mark at the start of each part.
    const normalized = text.replaceAll(/\r\n?/g, "\n").replaceAll(/^\uFEFF/gm, "");
    const syntax = new YamlSyntax((line, problem) => this.#fail(line, problem));
    for (const node of syntax.documents(normalized)) {
      const document = this.#build(node, "the document");
      this.#anchors.clear();
      if (document.content !== null) yield document;
    }
  }

  /** In a mapping, a value gets the `line` of its key. */
  #build(node: YamlNode, name: string, line = node[0]): YamlValue {
    const [, body, anchor] = node;
    const before = this.#values;
    const { content, isPlain } =
      body[0] === "alias"
        ? this.#resolve(body[1], line)
        : { content: this.#contentOf(body, name), isPlain: body[0] === "plain" };
    if (exceedsLimit(this.#values, VALUES_MAX)) {
      this.#fail(line, `the files exceed the limit of ${VALUES_MAX} values; ${LARGE_INPUT_REMEDY}`);
    }
    const value = new YamlValue({ source: this.#source, line, name, content, isPlain });
    if (anchor !== undefined) this.#anchors.set(anchor, { value, size: this.#values - before });
    return value;
  }

  #resolve(alias: string, line: number): YamlValue {
    const { value, size } =
      this.#anchors.get(alias) ??
      this.#fail(line, "this alias has no anchor; quote a string that begins with *");
    this.#values += size;
    return value;
  }

  #contentOf([type, body]: YamlNode[1], name: string): YamlContent {
    this.#values++;
    if (type === "mapping") return this.#mappingOf(body);
    if (type === "list") {
      const entryName = `an entry of ${name}`;
      return body.flatMap((some) => unpack(some).map((one) => this.#build(one, entryName)));
    }
    this.#values += Math.floor(body.length / CHARACTERS_PER_VALUE);
    return type === "plain" && /^(|~|null|Null|NULL)$/.test(body) ? null : body;
  }

  #mappingOf(pairs: readonly (readonly [YamlNode, YamlNode])[]): Map<string, YamlValue> {
    const own = new Map<string, YamlValue>();
    let merged: YamlValue[] = [];
    for (const [key, value] of pairs) {
      // A key and its value count as one.
      this.#values--;
      const name = this.#build(key, "a key").string();
      const entry = this.#build(value, name, key[0]);
      if (name === "<<") merged = merged.concat(entry.oneOrMore());
      else if (own.has(name)) entry.fail(`the key ${quoted(name)} is repeated`);
      else own.set(name, entry);
    }
    for (const [name, entry] of merged.flatMap((one) => [...one.mapping()])) {
      if (!own.has(name)) own.set(name, entry);
    }
    return own;
  }

  #fail(line: number, problem: string): never {
    throw invalidAt(this.#source + line, problem);
  }
}
