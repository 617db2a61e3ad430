// Lists the ACLs of each request, from the rows that the authorization tests send to a node.

import { ZERO_UUID } from "@odradek/base";
import { ACCESS_ROWS } from "../../test/security/access/rows.ts";
import { shareFetchRows } from "../../test/security/access/share_fetch_rows.ts";
import { table } from "./table.ts";

export function aclTable(): string {
  // The last row of a request wins, so share fetches appear with their topics.
  const rows = [...ACCESS_ROWS, ...shareFetchRows(ZERO_UUID)].map(({ api, variant, needs }) => {
    const acls = needs.map(({ oneOf }) => oneOf.map((one) => one.replace(" ", " on ")));
    const cell = acls.map((choices) => choices.join(" or ")).join("; ");
    return [variant === undefined ? api.name : `${api.name}, ${variant}`, cell || "none"] as const;
  });
  const sorted = [...new Map(rows)].sort(([a], [b]) => (a < b ? -1 : 1));
  return table(["request", "required ACLs"], sorted);
}
