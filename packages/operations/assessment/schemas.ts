// The consequences of changes in a schema registry. Pure: callers read the levels.

const CHECKS = [
  [/^(BACKWARD|FULL)/, "new schemas can read records of the previous version"],
  [/^(BACKWARD|FULL)_TRANSITIVE/, "new schemas can read records of all earlier versions"],
  [/^(FORWARD|FULL)/, "the previous version can read new records"],
  [/^(FORWARD|FULL)_TRANSITIVE/, "all earlier versions can read new records"],
] as const;

/** One warning for each check that the level `before` has and `after` lacks. */
export function assessCompatibility(before: string, after: string): string[] {
  return CHECKS.filter(([levels]) => levels.test(before) && !levels.test(after)).map(
    ([, check]) => `With ${after} instead of ${before}, nothing checks that ${check}`,
  );
}

/** For a new version of an existing subject that has this level. */
export function assessNewVersion(level: string): string[] {
  if (level !== "NONE") return [];
  return ["The compatibility level is NONE, so this version is unchecked and may break consumers"];
}
