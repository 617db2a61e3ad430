// The keys that begin with "odradek." and the levels of loggers, as typed values.

import { type Address, Fault } from "@odradek/base";
import type { EnvironmentReading } from "../sources/environment.ts";
import { named } from "../resolve.ts";
import type { ResolvedConfig } from "../resolved_config.ts";
import type { Setting } from "../sources/setting.ts";
import { isWildcard, parseAddress } from "./endpoints.ts";
import { metricsHosts } from "./exposure.ts";
import type { ListenerConfig } from "./listeners.ts";
import { refuseKeys } from "./refuse.ts";

/** Whether a replica confirms records only when they are on disk, or as `log.flush.*` says. */
export interface FsyncPolicy {
  readonly kind: "always" | "kafka";
}

export interface MetricsListener extends Address {
  /** Whether the address is configured: then a port in use is an error, otherwise a warning. */
  readonly isAskedFor: boolean;
  /** The file with the token that readers must send. Without one they need none. */
  readonly tokenFile?: string;
  /** Set if the token may look like a variable that was not substituted. */
  readonly allowsPlaceholder?: true;
  /** The file with the key and the certificates. Without one it is plain HTTP. */
  readonly tlsFile?: string;
  /** Further hosts to bind, with the same port. */
  readonly otherHosts?: readonly string[];
}

export interface Logging {
  /** Null: by whether the output is a terminal. */
  readonly format: "json" | "text" | null;
  readonly rootLevel: LogLevel | undefined;
  /** Levels by logger. */
  readonly loggers: ReadonlyMap<string, LogLevel>;
  /** A file with levels that may change. */
  readonly levelsFile: string | undefined;
}

export const LOG_LEVELS = ["off", "fatal", "error", "warn", "info", "debug", "trace"] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

const METRICS_PORT = 9404;

/** Undefined: disabled. By default, metrics are served on loopback and where `listeners` allow. */
export function readMetricsListener(
  config: ResolvedConfig,
  listeners: readonly ListenerConfig[],
): MetricsListener | undefined {
  const key = "odradek.metrics.listener";
  const text = config.value(key);
  if (text === "") return undefined;
  const tokenFile = config.value("odradek.metrics.token.file");
  const tlsFile = config.value("odradek.metrics.tls.file");
  const security = {
    ...(tokenFile && { tokenFile }),
    ...(config.value("odradek.allow.placeholder.credentials") && {
      allowsPlaceholder: true as const,
    }),
    ...(tlsFile && { tlsFile }),
  };
  if (text === null) {
    const otherHosts = metricsHosts(config, listeners);
    const common = { port: METRICS_PORT, isAskedFor: false, ...security };
    const wildcards = otherHosts.filter(isWildcard);
    if (wildcards.length > 0) {
      return { host: wildcards.join() === "0.0.0.0" ? "0.0.0.0" : "", ...common };
    }
    return { host: "127.0.0.1", ...(otherHosts.length > 0 && { otherHosts }), ...common };
  }
  const address = parseAddress(text);
  if (address === undefined) refuseKeys(config, [key], "it is not of the form host:port");
  return { ...address, isAskedFor: true, ...security };
}

/** Throws Fault "configuration" for what is no address. */
export function readStateAddresses(config: ResolvedConfig): Address[] {
  const key = "odradek.state.listener";
  return config.value(key).map((text) => {
    const address = parseAddress(text);
    return address ?? refuseKeys(config, [key], `"${text}" is not of the form host:port`);
  });
}

export function readFsync(config: ResolvedConfig): FsyncPolicy {
  return { kind: config.value("odradek.fsync") === "kafka" ? "kafka" : "always" };
}

export function readLogging(config: ResolvedConfig, environment: EnvironmentReading): Logging {
  const { rootLevel, loggers } = environment;
  const entries = (loggers?.text ?? "").split(",").map((entry) => entry.trim());
  return {
    format: config.value("odradek.log.format"),
    levelsFile: config.value("odradek.log.levels.file") ?? undefined,
    rootLevel: rootLevel && level(rootLevel, rootLevel.text),
    loggers: new Map(entries.filter((entry) => entry !== "").map((entry) => {
      const [name = "", text = ""] = entry.split("=");
      return [name.trim(), level(loggers, text)];
    })),
  };
}

function level(setting: Setting | undefined, text: string): LogLevel {
  const found = LOG_LEVELS.find((known) => known === text.trim().toLowerCase());
  if (found !== undefined) return found;
  const what = setting ? named(setting) : "the log levels";
  const why = `"${text}" is not a log level; expected one of ${LOG_LEVELS.join(", ")}`;
  throw new Fault("configuration", `Cannot use ${what}: ${why}`);
}
