// --date-format of `perf consume`: the numeric fields of Java's SimpleDateFormat, in local time.

import { Failure } from "../failure.ts";

export const DEFAULT_DATE_FORMAT = "yyyy-MM-dd HH:mm:ss:SSS";

export type DateFormat = (time: Date) => string;

const FIELDS: Readonly<Record<string, (time: Date) => number>> = {
  y: (time) => time.getFullYear(),
  M: (time) => time.getMonth() + 1,
  d: (time) => time.getDate(),
  H: (time) => time.getHours(),
  m: (time) => time.getMinutes(),
  s: (time) => time.getSeconds(),
  S: (time) => time.getMilliseconds(),
};

/** An escaped quote, a quoted string, a run of one letter, or any other character. */
const TOKENS = /''|'(?:[^']|'')+'|([A-Za-z])\1*|./gs;

/** Throws Failure for a pattern with other fields, such as names of months or time zones. */
export function dateFormat(pattern: string): DateFormat {
  const parts = (pattern.match(TOKENS) ?? []).map(partOf);
  return (time) => parts.map((part) => part(time)).join("");
}

function partOf(token: string): DateFormat {
  if (token === "'") throw new Failure("--date-format has a quote that is not closed");
  if (token === "''") return () => "'";
  if (token.startsWith("'")) return () => token.slice(1, -1).replaceAll("''", "'");
  if (!/^[A-Za-z]/.test(token)) return () => token;
  const field = FIELDS[token.charAt(0)];
  if (field === undefined || token.startsWith("MMM")) {
    const supported = "use yyyy, yy, MM, dd, HH, mm, ss, SSS and 'quoted text'";
    throw new Failure(`"${token}" in --date-format is not supported: ${supported}`);
  }
  return (time) => String(field(time) % (token === "yy" ? 100 : 1e4)).padStart(token.length, "0");
}
