// Extracts the links and anchors of a Markdown page, as GitHub renders it.

/** A fenced block, possibly indented in a list. It closes with the fence that opened it. */
const FENCED = /^[ \t]*(`{3,}|~{3,})[^`\n]*\n[\s\S]*?^[ \t]*\1[`~]*[ \t]*$/gm;
const CODE_SPAN = /(?<!`)(`+)(?!`)(?:[^\n]|\n(?!\n))+?(?<!`)\1(?!`)/g;
const HEADING = /^#{1,6}[ \t]+(.+?)(?:[ \t]+#+)?[ \t]*$/gm;
const HTML_ANCHOR = /<\w+\s[^>]*?\b(?:id|name)="([^"]+)"/g;
const LINKS = [
  /\]\(\s*<?([^\s)>]+)>?(?:\s+"[^"]*")?\s*\)/g,
  /^ {0,3}\[(?!\^)[^\]\n]+\]:[ \t]+<?([^\s>]+)/gm,
  /<\w+\s[^>]*?\b(?:href|src|srcset)="([^"\s]+)/g,
];
/** The generated part of a page. */
export const GENERATED = /(?<=^<!-- \w+: written by .* -->\n)[\s\S]*(?=^<!-- end of \w+ -->)/m;

export interface Link {
  readonly target: string;
  readonly line: number;
}

/** The 1-based number of the line that contains `index`. */
export function lineAt(text: string, index: number): number {
  return text.slice(0, index).split("\n").length;
}

/** Replaces matches with spaces, so that line numbers stay valid. */
function blank(text: string, pattern: RegExp): string {
  return text.replaceAll(pattern, (match) => match.replaceAll(/[^\n]/g, " "));
}

/** Inline, reference and HTML links and images outside of code. */
export function linksOf(page: string): Link[] {
  const text = blank(blank(page, FENCED), CODE_SPAN);
  return LINKS.flatMap((pattern) => [...text.matchAll(pattern)])
    .sort((a, b) => a.index - b.index)
    .map(({ 1: target = "", index }) => ({ target, line: lineAt(text, index) }));
}

/** The anchors of headings and HTML elements. Repeated headings get the suffixes -1, -2, … */
export function anchorsOf(page: string): Set<string> {
  const text = blank(page, FENCED);
  const anchors = new Set<string>();
  for (const [, heading = ""] of text.matchAll(HEADING)) {
    const slug = heading
      .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, "$1")
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{M}\p{N}_ -]/gu, "")
      .replaceAll(" ", "-");
    let anchor = slug;
    for (let repeat = 1; anchors.has(anchor); repeat++) anchor = `${slug}-${repeat}`;
    anchors.add(anchor);
  }
  for (const [, id = ""] of text.matchAll(HTML_ANCHOR)) anchors.add(id);
  return anchors;
}
