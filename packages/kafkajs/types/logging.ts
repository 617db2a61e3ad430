// Logging as programs see it.

import type { Anything } from "./anything.ts";
import type { logLevel } from "./enums.ts";

export interface LoggerEntryContent {
  /** ISO 8601. */
  readonly timestamp: string;
  readonly message: string;
  [key: string]: Anything;
}

export interface LogEntry {
  /** The logging component, such as "Producer"; empty for the root logger. */
  namespace: string;
  level: logLevel;
  /** The level's name. */
  label: string;
  log: LoggerEntryContent;
}

/** Creates the function that writes log entries. Called once, with the configured level. */
export type logCreator = (level: logLevel) => (entry: LogEntry) => void;

export type Logger = {
  info: (message: string, extra?: object) => void;
  error: (message: string, extra?: object) => void;
  warn: (message: string, extra?: object) => void;
  debug: (message: string, extra?: object) => void;
  /** A logger for one component. Without a level it inherits that of the root logger. */
  namespace: (namespace: string, level?: logLevel) => Logger;
  /** Sets the level of the root logger. */
  setLogLevel: (level: logLevel) => void;
};
