// The conditions that a heartbeat response reports to a member without failing.

const STATUS_CODES = {
  STALE_TOPOLOGY: 0,
  MISSING_SOURCE_TOPICS: 1,
  INCORRECTLY_PARTITIONED_TOPICS: 2,
  MISSING_INTERNAL_TOPICS: 3,
  SHUTDOWN_APPLICATION: 4,
  ASSIGNMENT_DELAYED: 5,
  MISSING_CLIENT_TAGS: 6,
} as const;

export type StatusName = keyof typeof STATUS_CODES;

export interface MemberStatus {
  readonly statusCode: number;
  /** Clients log it. */
  readonly statusDetail: string;
}

export function status(name: StatusName, statusDetail: string): MemberStatus {
  return { statusCode: STATUS_CODES[name], statusDetail };
}

export function isStatus({ statusCode }: MemberStatus, name: StatusName): boolean {
  return statusCode === STATUS_CODES[name];
}
