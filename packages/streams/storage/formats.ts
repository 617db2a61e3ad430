// The versions of everything that outlives an instance, or that other instances read.
//
//   format                       is marked by                            a newer version
//   changelog records            nothing; later ones by VERSION_TAG      stops the instance
//   commit metadata              VERSION_TAG                             stops the instance
//   subscriptions, assignments   the field `version`; 1 if missing       stops the instance
//   headers in repartitions      their name                              is not checked
//   SQLite                       `user_version`; 1 if it is 0            is rebuilt
//
// The changelog's version covers the layout of each operator's rows and values. That of the commit
// metadata covers the strings in `Operator.kind`. A new kind or optional JSON field needs none.

import { Fault } from "@odradek/client";

export const FORMAT_VERSIONS = { changelog: 1, commit: 1, group: 1, sqlite: 2 } as const;
export const VERSION_TAG = /^odradek-streams\/(\d+) /;

/** Throws Fault "configuration" for a version that this release cannot read. */
export function checkVersion(
  format: keyof typeof FORMAT_VERSIONS,
  version: number,
  subject: string,
): void {
  if (version <= FORMAT_VERSIONS[format]) return;
  const what = `${subject} has format ${version}, which this release cannot read`;
  throw new Fault("configuration", `${what}. Upgrade @odradek/streams`);
}
