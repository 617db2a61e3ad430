/** The flag of the commands that copy protected records into a cluster. */
export const ALLOW_ACCESS = [
  "--allow-access",
  "proceed although more clients can then read the records",
] as const;
