// The levels of a node's loggers: one for each thread, one for those that do the work of a package,
// and one for all. Shared memory, so that a change on any thread is one on all.

/** From the fewest lines to the most. */
export const LOG_LEVEL_NAMES = ["off", "fatal", "error", "warn", "info", "debug", "trace"] as const;
export type LogLevelName = (typeof LOG_LEVEL_NAMES)[number];

/** The logger whose level counts for those that have none. */
const ROOT_LOGGER = "root";

const PACKAGES = ["broker", "controller"] as const;
/** The logger that writes a line for each request, at "debug". */
export const REQUEST_LOGGER = "requests";
/** The logger of denied operations, at "info", and allowed ones, at "debug". */
export const ACCESS_LOGGER = "authorizer";
/** The logger of administrative changes and of deletions by retention, at "info". */
export const AUDIT_LOGGER = "audit";
/** What people know who have run Kafka. */
const KAFKA_NAMES: ReadonlyMap<string, string> = new Map([
  ["kafka.server", "broker"],
  ["kafka.controller", "controller"],
  ["kafka.request.logger", REQUEST_LOGGER],
  ["kafka.authorizer.logger", ACCESS_LOGGER],
]);

/** The package that a thread runs. Its log level applies if the thread has none of its own. */
export function packageOf(thread: string): typeof PACKAGES[number] | typeof ROOT_LOGGER {
  if (thread === "quorum") return "controller";
  return thread === "main" || thread.startsWith("reactor-") ? "broker" : ROOT_LOGGER;
}

/** The state to pass to another thread. */
export interface LogLevelsState {
  readonly names: readonly string[];
  /** int32 each: the version of the rest, then the level of each name, 0 for none. */
  readonly memory: SharedArrayBuffer;
}

const VERSION_AT = 0;
const LEVELS_AT = 1;

export class LogLevels {
  readonly state: LogLevelsState;
  readonly #view: Int32Array<SharedArrayBuffer>;

  constructor(state: LogLevelsState) {
    this.state = state;
    this.#view = new Int32Array(state.memory);
  }

  static of(threads: readonly string[], root: LogLevelName): LogLevels {
    const own = [ROOT_LOGGER, ...PACKAGES, REQUEST_LOGGER, ACCESS_LOGGER, AUDIT_LOGGER];
    const names = [...own, ...KAFKA_NAMES.keys(), ...threads];
    const bytes = (LEVELS_AT + names.length) * Int32Array.BYTES_PER_ELEMENT;
    const levels = new LogLevels({ names, memory: new SharedArrayBuffer(bytes) });
    levels.set(ROOT_LOGGER, root);
    return levels;
  }

  get names(): readonly string[] {
    return this.state.names;
  }

  /** The logger's own level, else that of its package, else the root level. */
  levelOf(name: string): LogLevelName {
    return this.#own(name) ?? this.#own(packageOf(name)) ?? this.#own(ROOT_LOGGER) ?? "info";
  }

  /** Sets a logger's level; undefined restores the inherited one. */
  set(name: string, level: LogLevelName | undefined): void {
    const at = this.#placeOf(name);
    if (at < 0) return;
    const code = level === undefined ? 0 : LOG_LEVEL_NAMES.indexOf(level) + 1;
    Atomics.store(this.#view, LEVELS_AT + at, code);
    Atomics.add(this.#view, VERSION_AT, 1);
    Atomics.notify(this.#view, VERSION_AT);
  }

  /**
   * Calls `apply` with a logger's level, now and after each possible change, until the thread
   * exits.
   */
  async follow(name: string, apply: (level: LogLevelName) => void): Promise<never> {
    for (;;) {
      const version = Atomics.load(this.#view, VERSION_AT);
      apply(this.levelOf(name));
      // Keeps no thread alive.
      await Atomics.waitAsync(this.#view, VERSION_AT, version).value;
    }
  }

  #own(name: string): LogLevelName | undefined {
    const code = Atomics.load(this.#view, LEVELS_AT + this.#placeOf(name));
    return LOG_LEVEL_NAMES[code - 1];
  }

  #placeOf(name: string): number {
    return this.state.names.indexOf(KAFKA_NAMES.get(name) ?? name);
  }
}
