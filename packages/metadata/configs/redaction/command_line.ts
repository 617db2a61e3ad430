// Redacts command lines and Java options word by word. A word is shown only if it is a known
// command, the name of a flag, a path in a standard directory, or the value of a harmless setting.

import { HIDDEN, isSecretName } from "../security/redact.ts";
import { isHarmlessSetting, isHarmlessValue, isSettingName } from "./harmless.ts";

const COMMANDS = new RegExp(
  "^(sh|bash|exec|env|set|export|echo|cat|sleep|node|java|keytool|openssl|curl|odradek|" +
    "kafka-[a-z-]+(\\.sh)?|start|storage|format|health|topics|configs|acls|report|" +
    "if|then|else|fi|for|while|until|do|done|&&|\\|\\|?|[;<>\\\\]|>>)$",
);
const PATH = /^\/(s?bin|usr|opt|etc|var|run|tmp|mnt|home|data|proc)\/[\w./@-]*$/;
const FILE = /^[\w./@-]+\.(properties|conf|sh|mjs|ts)$/;
/** Any other word with one dash may be a flag with its value attached, as in `-psecret`. */
const SHORT_FLAG = /^-([a-zA-Z]|e[cux]+|server|(src|dest)?(store|key)pass|pass(in|out))$/;
const JVM_FLAG = /^-(X(mx|ms|ss)\d+[kKmMgG]?|XX:[+-]\w+|XX:\w+=[\d.]+[kKmMgG]?)$/;
const LONG_FLAG = /^--[a-z][a-z0-9-]{0,60}$/;
/** Flags whose value is no secret. */
const HARMLESS_FLAG = new RegExp(
  "^--(bootstrap-(server|controller)|topic|group|partitions|replication-factor|cluster-id|" +
    "(command-)?config|entity-(type|name)|conditions|max-(old|semi)-space-size|" +
    "allow-fs-(read|write)|import)$",
);
/** A word of a shell, with its quoted parts. A quote that is not closed runs to the end. */
const SHELL_WORD = /(?:"(?:[^"\\]|\\[\s\S])*"?|'[^']*'?|\\\S|[^\s"'])+/g;

/** Variables that hold a command line, such as KAFKA_OPTS. */
export function holdsOptions(name: string): boolean {
  return /^(\w+_OPTS|(JAVA_TOOL|JDK_JAVA|NODE)_OPTIONS|EXTRA_ARGS)$/.test(name);
}

/** The arguments of a process, as in `process.argv` or the `args` of a container. */
export function redactArguments(words: readonly string[]): string[] {
  return words.map((word, i) => {
    const previous = words[i - 1];
    const isScript = previous === undefined || /^-[eux]*c$/.test(previous);
    return isScript ? redactCommandLine(word) : redactWord(word, previous);
  });
}

/** A command or a script in the syntax of a shell. */
export function redactCommandLine(text: string): string {
  let previous = "";
  return text.replaceAll(SHELL_WORD, (word) => {
    const [, quote = "", inner = word] = /^(["'])([\s\S]*)\1$/.exec(word) ?? [];
    const isScript = quote !== "" && /^-[eux]*c$/.test(previous) && !inner.includes(quote);
    const shown = isScript ? redactCommandLine(inner) : redactWord(inner, previous);
    // A backslash only continues the line: the value of a flag may follow it.
    if (word !== "\\") previous = inner;
    return quote + shown + quote;
  });
}

function redactWord(word: string, previous: string): string {
  if (isHarmlessValue(word) || word === "\\") return word;
  if (previous.startsWith("-") && !previous.includes("=") && isSecretFlag(previous)) return HIDDEN;
  const equals = word.indexOf("=");
  if (equals > 0) return redactAssignment(word.slice(0, equals), word.slice(equals + 1));
  if (HARMLESS_FLAG.test(previous) && !/\s/.test(word)) return word;
  const known = [COMMANDS, PATH, FILE, SHORT_FLAG, JVM_FLAG, LONG_FLAG];
  return known.some((pattern) => pattern.test(word)) ? word : HIDDEN;
}

function isSecretFlag(flag: string): boolean {
  return isSecretName(flag) || /pass(in|out)?$/.test(flag);
}

/** `--flag=value`, `-Dname=value` or `name=value`. */
function redactAssignment(name: string, value: string): string {
  const word = `${name}=${value}`;
  if (JVM_FLAG.test(word)) return word;
  if (LONG_FLAG.test(name)) {
    const isSetting = name === "--override" || HARMLESS_FLAG.test(name);
    return `${name}=${isSetting || isHarmlessValue(value) ? redactWord(value, name) : HIDDEN}`;
  }
  const key = name.replace(/^-D/, "");
  if (!isSettingName(key) && !/^-D[\w.-]+$/.test(name)) return HIDDEN;
  // With whitespace, more settings may follow within the same quotes.
  const isShown = (isHarmlessSetting(key) && !/\s/.test(value)) || isHarmlessValue(value);
  return isShown ? word : `${name}=${HIDDEN}`;
}
