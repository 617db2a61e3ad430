// Whether a principal has a way to authenticate. ACLs and quotas outlive their user.

import type { Cluster } from "@odradek/client";
import { type ClusterPrincipals, unlessRejected } from "../assessment/reads.ts";

/** "unverified": no SCRAM or PLAIN user has the name, but an identity provider may know it. */
export type UserAbsence = "missing" | "unverified";

/** Returns a lookup, which yields undefined if nothing suggests that the user is absent. */
export async function readUserAbsence(
  cluster: Cluster,
  { authentication }: ClusterPrincipals,
): Promise<(principal: string) => UserAbsence | undefined> {
  const { mechanisms = [], plainUsers = [], hasUnlistedUsers } = authentication ?? {};
  const hasScram = mechanisms.some((name) => name.startsWith("SCRAM-"));
  if (!hasScram && !mechanisms.includes("PLAIN")) return () => undefined;
  const described = hasScram ? await unlessRejected(cluster.admin.describeScramUsers()) : [];
  if (described === undefined) return () => undefined;
  const usable = described.filter(({ credentials }) =>
    credentials.some(({ mechanism }) => mechanisms.includes(mechanism)),
  );
  const known = new Set(["*", "ANONYMOUS", ...plainUsers, ...usable.map(({ user }) => user)]);
  return (principal) => {
    // A name with = is that of a certificate.
    const [, name] = /^User:([^=]+)$/s.exec(principal) ?? [];
    if (name === undefined || known.has(name)) return undefined;
    return hasUnlistedUsers ? "unverified" : "missing";
  };
}

/** Completes a sentence that begins with the principal. */
export const ABSENCE_TEXTS: Readonly<Record<UserAbsence, string>> = {
  missing: "has no credentials for any enabled SASL mechanism, so it cannot authenticate",
  unverified: "is no SCRAM or PLAIN user, so it exists only if a token or a certificate names it",
};
