// The tables of docs/reference/applications.md: the versions and ACLs with which the suite runs.

import { APPLICATIONS } from "../../test/applications/table.ts";
import { table } from "./table.ts";

export function applicationTables(): string[] {
  const versions = APPLICATIONS.map(({ product, version, delivery, tested, name }) => {
    return [product, version, delivery, tested, `\`${name}\``];
  });
  const products = new Map(APPLICATIONS.map(({ product, grants }) => [product, grants]));
  const acls = [...products].flatMap(([product, grants]) =>
    grants.map(([, , operations, resource], i) => {
      return [i === 0 ? product : "", resource, operations.join(", ")];
    }),
  );
  return [
    table(["application", "version", "delivery", "also tested", "test name"], versions),
    "## Least-privilege ACLs",
    table(["application", "resource", "operations"], acls),
  ];
}
