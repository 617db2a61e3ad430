// The options of a table, with their defaults.

import { FETCH_CHOICES, FETCH_DEFAULTS } from "../consumer/consumer.ts";
import type { FetcherOptions } from "../consumer/fetch_request.ts";
import type { BatchReadOptions } from "../consumer/records/batch_options.ts";
import { checkOptions, type OptionNames } from "../options/check_options.ts";
import { withDefaults, wrongArgument } from "../settings.ts";
import type { TableChange } from "./table_state.ts";

export interface TableOptions<K, V> {
  /**
   * Called after each change, and for each initial entry before `kafka.table` resolves. It is not
   * awaited. If it throws or rejects, the table fails.
   */
  readonly onChange?: ((change: TableChange<K, V>) => void) | undefined;
  /**
   * Called for a record that cannot be deserialized; its key is then removed. Default: the table
   * fails with RecordError.
   */
  readonly onUndecodable?: BatchReadOptions["onUndecodable"];
  /** How long loading or `sync` may make no progress before it fails. Default: 2 minutes. */
  readonly stallTimeoutMs?: number;
  /** How long the first load may take. Default: no limit while it makes progress. */
  readonly loadTimeoutMs?: number;
  /** Default: "read_committed". */
  readonly isolationLevel?: FetcherOptions["isolationLevel"];
  /** The client's rack, to fetch from a replica in the same one (KIP-392). */
  readonly rack?: FetcherOptions["rack"];
  /**
   * Closes the table. While it is loading, `kafka.table` rejects with the signal's reason.
   * `AbortSignal.timeout` limits only the load.
   */
  readonly signal?: AbortSignal | undefined;
}

export interface TableSettings<K, V> extends TableOptions<K, V> {
  readonly stallTimeoutMs: number;
  readonly loadTimeoutMs: number;
  readonly fetch: FetcherOptions;
}

/** The stall timeout outlasts an open transaction with the default timeout. */
const DEFAULTS = {
  stallTimeoutMs: 120_000,
  loadTimeoutMs: Number.POSITIVE_INFINITY,
  isolationLevel: FETCH_DEFAULTS.isolationLevel,
};

const NAMES: OptionNames<TableOptions<unknown, unknown>> = {
  of: "table()",
  known: {
    onChange: true,
    onUndecodable: true,
    stallTimeoutMs: true,
    loadTimeoutMs: true,
    isolationLevel: true,
    rack: true,
    signal: true,
  },
  foreign: { timeoutMs: "loadTimeoutMs or stallTimeoutMs" },
};

/** Throws Fault "configuration" for an invalid option. */
export function tableSettings<K, V>(given: TableOptions<K, V>): TableSettings<K, V> {
  const all = withDefaults(DEFAULTS, checkOptions(given, NAMES), FETCH_CHOICES);
  for (const name of ["onChange", "onUndecodable"] as const) {
    if (all[name] === undefined || typeof all[name] === "function") continue;
    throw wrongArgument(name, all[name], "a function");
  }
  const { isolationLevel, rack } = all;
  // A gap in the log may hide a tombstone, so the table reloads instead of skipping it.
  return { ...all, fetch: { ...FETCH_DEFAULTS, isolationLevel, rack, reset: "fail" } };
}
