// Times as `--to-datetime` and `--by-duration` have them.

import { Failure } from "../failure.ts";

/** `2026-01-31T12:00:00.000`, in UTC if it names no zone: ms since 1970. Failure for others. */
export function parseDatetime(text: string): number {
  const match =
    /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d{1,9})?)?(?<zone>Z|[+-]\d\d:?(\d\d)?)?$/.exec(text);
  const zone = match?.groups?.["zone"];
  const ms = Date.parse(zone === undefined ? `${text}Z` : text.replace(/([+-]\d\d)$/, "$1:00"));
  if (match !== null && !Number.isNaN(ms)) return ms;
  const form = "use YYYY-MM-DDThh:mm:ss.sss, such as 2026-01-31T12:00:00.000";
  throw new Failure(`"${text}" is not a time: ${form}`);
}

/** The milliseconds of an ISO 8601 duration such as `P1DT2H3M4.5S`. Throws Failure. */
export function parseDuration(text: string): number {
  try {
    // Without a reference date, `total` rejects years, months and weeks, as Java does.
    return Math.trunc(Temporal.Duration.from(text).total("milliseconds"));
  } catch (cause) {
    const remedy = "use PnDTnHnMnS, such as P1DT12H, or -PT5M for a negative one";
    throw new Failure(`"${text}" is not a duration: ${remedy}`, { cause });
  }
}
