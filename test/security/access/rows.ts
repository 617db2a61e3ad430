// All rows of the table of rights, and the APIs that have none.

import { CLUSTER, NODES } from "./cluster_rows.ts";
import { GROUPS, TRANSACTIONS } from "./group_rows.ts";
import { MIRROR_ROWS } from "./mirror_rows.ts";
import type { AccessRow } from "./row.ts";
import { shareFetchRows } from "./share_fetch_rows.ts";
import { SHARE_GROUP_ROWS } from "./share_group_rows.ts";
import { SHARE_STATE_ROWS } from "./share_state_rows.ts";
import { DATA, TOPICS } from "./topic_rows.ts";

export const ACCESS_ROWS: readonly AccessRow[] = [
  ...DATA,
  ...GROUPS,
  ...TRANSACTIONS,
  ...CLUSTER,
  ...NODES,
  ...MIRROR_ROWS,
  ...SHARE_GROUP_ROWS,
  ...SHARE_STATE_ROWS,
  ...shareFetchRows(),
  ...TOPICS,
];

/** APIs that everybody may use: those by which a connection begins, and those about its client. */
export const OPEN_APIS: readonly string[] = [
  "ApiVersions",
  "SaslHandshake",
  "SaslAuthenticate",
  "GetTelemetrySubscriptions",
  "PushTelemetry",
];

/** APIs whose answer depends on how the client has logged in. They have tests of their own. */
export const TOKEN_APIS: readonly string[] = [
  "CreateDelegationToken",
  "RenewDelegationToken",
  "ExpireDelegationToken",
  "DescribeDelegationToken",
];
