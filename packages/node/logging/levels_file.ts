// The levels of loggers from a file of Log4j 2, which may change while the node runs: an operator
// of Kubernetes writes there what its user wants.

import { Fault, type Files, reason } from "@odradek/base";
import { decodeText } from "@odradek/base/texts/decode";
import { parseProperties } from "@odradek/base/texts/properties";
import { LOG_LEVEL_NAMES, type Logger, type LogLevelName, type LogLevels } from "@odradek/network";

const KEY = "odradek.log.levels.file";
/** How often the file is looked at, in ms. */
const AGAIN_MS = 30_000;
const BYTES_MAX = 1024 * 1024;

/** Loggers of Kafka that do the work of ours. `LogLevels` knows others. */
const OURS: ReadonlyMap<string, string> = new Map([
  ["kafka", "broker"],
  ["org.apache.kafka.controller", "controller"],
]);

export interface LevelsFileParts {
  readonly loggers: LogLevels;
  readonly files: Pick<Files, "readWhole" | "modifiedMs">;
  readonly logger: Logger;
}

/**
 * Sets the levels now, and again whenever the file has changed. Throws Fault "configuration" if it
 * cannot be read. Undefined: there is none.
 */
export async function followLevelsFile(
  path: string | undefined,
  { loggers, files, logger }: LevelsFileParts,
): Promise<Disposable | undefined> {
  if (path === undefined) return undefined;
  let modifiedMs: number | undefined = -1;
  const read = async (): Promise<void> => {
    const newest = files.modifiedMs(path);
    if (newest === modifiedMs) return;
    const bytes = await files.readWhole(path, BYTES_MAX);
    if (bytes === undefined) throw new Fault("configuration", "there is no such file");
    const said = levelsIn(decodeText(bytes));
    for (const name of loggers.names) if (said.has(name)) loggers.set(name, said.get(name));
    modifiedMs = newest;
  };
  try {
    await read();
  } catch (error) {
    throw new Fault("configuration", `Cannot use ${KEY}="${path}": ${reason(error)}`, {
      cause: error,
    });
  }
  const again = (): void => {
    read().catch((error: unknown) => {
      logger.warn({ err: error }, `Keeping the current log levels: ${reason(error)} (${KEY})`);
    });
  };
  const timer = setInterval(again, AGAIN_MS).unref();
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

/** By logger. Throws SyntaxError if the text is no properties file. */
export function levelsIn(text: string): ReadonlyMap<string, LogLevelName> {
  const properties = new Map(parseProperties(text).map(({ name, text }) => [name, text.trim()]));
  const levels = new Map<string, LogLevelName>();
  for (const [key, value] of properties) {
    const [, id] = /^logger\.([^.]+)\.level$/.exec(key) ?? [];
    const name = key === "rootLogger.level" ? "root" : properties.get(`logger.${id}.name`);
    const level = LOG_LEVEL_NAMES.find((one) => one === value.toLowerCase());
    if (name !== undefined && level !== undefined) levels.set(OURS.get(name) ?? name, level);
  }
  return levels;
}
