// Metrics as values, before they become text. Names and meanings are those that dashboards and
// alerts for Kafka use; our own begin with "odradek". NaN is an unknown value, and has no series.

export type Labels = Readonly<Record<string, string | number>>;

export interface Sample {
  readonly labels?: Labels;
  readonly value: number;
  /** Follows the family's name: "_count", "_bucket". */
  readonly suffix?: string;
}

/**
 * Many series of one family. The text of their labels, such as `topic="a",partition="0"`, is made
 * once and shared by all families with the same series.
 */
export interface Rows {
  readonly labels: readonly string[];
  readonly values: ArrayLike<number>;
}

/** Series that are generated while the response is written, with the text of their labels. */
export type Series = Generator<readonly [labels: string, value: number], void, undefined>;

/** All series with one name. */
export interface Family {
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "gauge" | "summary" | "histogram";
  readonly samples: readonly Sample[];
  /** Series that `withoutDetails` leaves out. */
  readonly rows?: Rows;
  /** Series whose text would be too large to keep. Each call must generate the same ones. */
  readonly series?: () => Series;
  /** Whether `withoutDetails` leaves out the whole family, which has many series. */
  readonly isDetailed?: boolean;
}

export interface ScrapeScope {
  /** False: what `withoutDetails` leaves out need not be computed. */
  readonly hasDetails: boolean;
  /** Whether to measure consumer lag. Default: `hasDetails`. */
  readonly hasLags?: boolean;
}

/** The families without those series that grow with the number of topics and groups. */
export function withoutDetails(families: readonly Family[]): Family[] {
  return families.filter(({ isDetailed }) => isDetailed !== true)
    .map(({ rows: _rows, series: _series, ...family }) => family);
}

/** The family stays declared, but has no series. */
export function asUnknown({ rows: _rows, series: _series, ...family }: Family): Family {
  return { ...family, samples: [{ value: Number.NaN }] };
}

/** The text of a label, with its value escaped. */
export function labelText(name: string, value: string | number): string {
  if (typeof value === "number" || !/[\\\n"]/.test(value)) return `${name}="${value}"`;
  const escaped = String(value).replaceAll("\\", "\\\\").replaceAll("\n", "\\n")
    .replaceAll('"', '\\"');
  return `${name}="${escaped}"`;
}

/** A gauge with one series, without labels. */
export function gauge(name: string, help: string, value: number): Family {
  return { name, help, type: "gauge", samples: [{ value }] };
}

/** A counter with one series, without labels. */
export function counter(name: string, help: string, value: number): Family {
  return { name, help, type: "counter", samples: [{ value }] };
}
