// Parses YAML in limited memory. The library's trees take about 100 times the size of their text,
// so the finished entries of long lists are taken from its parser and stored in a compact form.

import { onOneLine } from "@odradek/base/texts/one_line";
import {
  Composer,
  type CST,
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  type ParsedNode,
  Parser,
} from "yaml";
import { exceedsLimit, LARGE_INPUT_REMEDY } from "../../input_limits.ts";

/** The JSON of an array of nodes. */
type PackedNodes = string;

type NodeBody =
  | readonly [type: "plain" | "quoted" | "alias", text: string]
  | readonly [type: "list", entries: readonly (YamlNode | PackedNodes)[]]
  | readonly [type: "mapping", pairs: readonly (readonly [YamlNode, YamlNode])[]];

export type YamlNode = readonly [line: number, body: NodeBody, anchor?: string];

type Fail = (line: number, problem: string) => never;

const DEPTH_MAX = 64;
const LINES_MAX = 2_000_000;
/** Limits the tokens that the parser holds, at about 250 bytes each. */
const HELD_TOKENS_MAX = 500_000;
/** The library builds a scalar character by character, so a long one counts as many tokens. */
const CHARACTERS_PER_TOKEN = 8;
const TOKENS_PER_BATCH = 5000;
const BLANK = ["space", "newline", "comment"];

export function unpack(entry: YamlNode | PackedNodes): YamlNode[] {
  return typeof entry === "string" ? (JSON.parse(entry) as YamlNode[]) : [entry];
}

/** Reads one file. Its errors do not quote the source, which may contain passwords. */
export class YamlSyntax {
  readonly #fail: Fail;
  readonly #lines = new LineCounter();
  /** By the offset of a list, the entries that were removed after its first one. */
  readonly #removed = new Map<number, PackedNodes[]>();
  /** The offsets of the tokens that the parser holds, in ascending order. */
  readonly #held: number[] = [];
  #firstError: readonly [offset: number, message: string] | undefined;

  constructor(fail: Fail) {
    this.#fail = fail;
  }

  *documents(source: string): Generator<YamlNode> {
    const composer = this.#composer();
    for (const token of this.#tokens(source)) {
      if (token.type === "error") this.#failAt(token.offset, token.message);
      if (token.type === "document") this.#held.length = 0;
      if (!BLANK.includes(token.type)) yield* unpack(this.#pack(composer.next(token)));
    }
    yield* unpack(this.#pack(composer.end()));
  }

  *#tokens(source: string): Generator<CST.Token> {
    this.#lines.addNewLine(0);
    const parser = new Parser((offset) => {
      if (!exceedsLimit(this.#lines.addNewLine(offset) - 1, LINES_MAX)) return;
      const problem = `the file is longer than the limit of ${LINES_MAX} lines`;
      this.#failAt(offset, `${problem}; ${LARGE_INPUT_REMEDY}`);
    });
    let added = 0;
    for (const lexeme of new Lexer().lex(source)) {
      const { offset, stack } = parser;
      const weight = lexeme.startsWith("#") ? 1 : lexeme.length / CHARACTERS_PER_TOKEN;
      for (let i = 0; i < weight; i++, added++) this.#held.push(offset);
      if (exceedsLimit(this.#held.length, HELD_TOKENS_MAX)) {
        const problem = `this entry is larger than the limit of ${HELD_TOKENS_MAX} tokens`;
        this.#failAt(offset, `${problem}; ${LARGE_INPUT_REMEDY}`);
      }
      yield* parser.next(lexeme);
      // The stack also has the document and a scalar.
      if (stack.length > DEPTH_MAX + 2) {
        this.#failAt(offset, `it is nested deeper than the limit of ${DEPTH_MAX} levels`);
      }
      if (added < TOKENS_PER_BATCH) continue;
      added = 0;
      for (const token of stack) this.#removeFinishedEntries(token);
    }
    yield* parser.end();
  }

  /** The first entry has no comma, and the parser may still change the last two, so these stay. */
  #removeFinishedEntries(list: CST.Token): void {
    if (list.type !== "block-seq" && list.type !== "flow-collection") return;
    const [from, to] = [list.items[1]?.start[0]?.offset, list.items.at(-2)?.start[0]?.offset];
    if (from === undefined || to === undefined || from >= to) return;
    const value =
      list.type === "block-seq" ? { ...list, items: list.items.slice(1, -2) } : flowPart(list);
    if (value === undefined) return;
    const documents = this.#composer().compose([
      { type: "document", offset: from, start: [], value },
    ]);
    const batch = this.#pack(documents, (part) => (isSeq(part) ? part.items : []));
    this.#removed.getOrInsert(list.offset, []).push(batch);
    list.items.splice(1, list.items.length - 3);
    const indexOf = (offset: number): number => this.#held.findLastIndex((at) => at < offset) + 1;
    this.#held.splice(indexOf(from), indexOf(to) - indexOf(from));
  }

  #composer(): Composer {
    // The library's own handler keeps an Error, with its stack, for every invalid token.
    const onError = (
      ...[at, , message, isWarning]: [number | number[] | CST.Token, string, string, boolean?]
    ): void => {
      const offset = typeof at === "number" ? at : Array.isArray(at) ? at[0] : at.offset;
      if (isWarning !== true) this.#firstError ??= [offset ?? 0, message];
    };
    const composer = new Composer({ schema: "failsafe", uniqueKeys: false });
    Object.assign(composer, { onError });
    return composer;
  }

  #pack(documents: Iterable<Document>, select = (root: unknown): unknown[] => [root]): PackedNodes {
    const composed = [...documents];
    if (this.#firstError !== undefined) this.#failAt(...this.#firstError);
    const nodes = composed.flatMap(({ errors: [error], contents }) =>
      error === undefined ? select(contents) : this.#failAt(error.pos[0], error.message),
    );
    return JSON.stringify(nodes.map((node) => this.#convert(node)));
  }

  #convert(node: unknown): YamlNode {
    const { range, anchor, tag = "tag:" } = (node ?? {}) as Partial<ParsedNode>;
    const { line } = this.#lines.linePos(range?.[0] ?? 0);
    if (!tag.startsWith("tag:")) {
      this.#fail(line, "tags are not supported; quote a string that begins with !");
    }
    return anchor === undefined ? [line, this.#bodyOf(node)] : [line, this.#bodyOf(node), anchor];
  }

  #bodyOf(node: unknown): NodeBody {
    if (isAlias(node)) return ["alias", node.source];
    if (isMap(node)) {
      return [
        "mapping",
        node.items.map((one) => [this.#convert(one.key), this.#convert(one.value)]),
      ];
    }
    if (isSeq(node)) {
      const offset = node.range?.[0] ?? -1;
      const entries = node.items.map((item) => this.#convert(item));
      const removed = this.#removed.get(offset) ?? [];
      this.#removed.delete(offset);
      return ["list", [...entries.slice(0, 1), ...removed, ...entries.slice(1)]];
    }
    if (!isScalar(node)) return ["plain", ""];
    const isPlain = node.type === "PLAIN" && node.tag !== "tag:yaml.org,2002:str";
    return [isPlain ? "plain" : "quoted", node.source ?? ""];
  }

  #failAt(offset: number, message: string): never {
    // Some of the library's messages end with a colon and the offending token.
    return this.#fail(this.#lines.linePos(offset).line, onOneLine(message.replace(/\b: .*/s, "")));
  }
}

/** The removable entries of `[a, b, …` as a closed list; undefined unless all are single values. */
function flowPart(list: CST.FlowCollection): CST.FlowCollection | undefined {
  if (list.start.type !== "flow-seq-start") return undefined;
  const items: CST.CollectionItem[] = [];
  // Until a list is closed, the parser stores each value as a key.
  for (const { start, key, sep = [], value } of list.items.slice(1, -2)) {
    const isSingle = value === undefined && sep.every(({ type }) => BLANK.includes(type));
    if (!key || !isSingle || start[0]?.type !== "comma") return undefined;
    items.push({ start: items.length === 0 ? start.slice(1) : start, value: key });
  }
  return { ...list, items, end: [{ ...list.start, type: "flow-seq-end", source: "]" }] };
}
