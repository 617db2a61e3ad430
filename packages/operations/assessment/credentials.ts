// Finds the changes of SCRAM credentials that lock out the caller, a super user or the nodes.

import type { Acl, Cluster } from "@odradek/client";
import { counted } from "../texts.ts";
import type { ChangeFindings, Consequence, ProposedChange, UserCredential } from "./change.ts";
import { checkPassword } from "./passwords.ts";
import { type ClusterPrincipals, unlessRejected } from "./reads.ts";

const NODE_ROLE = "the inter-broker user: nodes could no longer connect to each other";

export async function assessCredentials(
  cluster: Cluster,
  { setCredential = [], deleteCredential = [] }: ProposedChange,
  { principals, findings }: { principals: ClusterPrincipals; findings: ChangeFindings },
): Promise<void> {
  if (setCredential.length + deleteCredential.length === 0) return;
  const described = await unlessRejected(cluster.admin.describeScramUsers());
  const current = new Map(
    described?.map(({ user, credentials }) => [user, credentials.map((one) => one.mechanism)]),
  );
  const exists = ({ user, mechanism }: UserCredential): boolean =>
    described === undefined || current.get(user)?.includes(mechanism) === true;
  const report = (needsOverride: boolean, message: string): void => {
    findings.consequences.push({ kind: "lockout", needsOverride, message });
  };
  for (const message of unusableCredentials(setCredential, current, principals)) {
    report(false, message);
  }
  const rewritten = new Set(setCredential.map(({ user }) => user));
  const others: string[] = [];
  for (const [user, some] of Map.groupBy(deleteCredential.filter(exists), (one) => one.user)) {
    const isLast = !rewritten.has(user) && some.length >= (current.get(user)?.length ?? 0);
    const role = roleOf(some, principals, isLast);
    if (role !== undefined) report(true, `Deleting the credentials of ${user} locks out ${role}`);
    else if (isLast) others.push(user);
  }
  for (const some of Map.groupBy(setCredential.filter(exists), (one) => one.user).values()) {
    findings.consequences.push(...(await replacedPassword(cluster, some, principals)));
  }
  if (principals.isReported || others.length === 0) return;
  const names = possiblyPrivileged(others, await unlessRejected(cluster.admin.describeAcls()));
  if (names.length === 0) return;
  const message =
    "The cluster does not report its super users and its inter-broker user. Check that the " +
    `nodes' configuration does not name ${counted("deleted user", names)}`;
  findings.unknown.push({ subject: "configs", cause: "response", names, message });
}

/** Users are usually created before SCRAM is enabled, so a cluster without it has no warning. */
function unusableCredentials(
  credentials: readonly UserCredential[],
  current: ReadonlyMap<string, readonly string[]>,
  { authentication }: ClusterPrincipals,
): string[] {
  const enabled = authentication?.mechanisms.filter((name) => name.startsWith("SCRAM-")) ?? [];
  if (enabled.length === 0) return [];
  return [...Map.groupBy(credentials, ({ user }) => user)].flatMap(([user, some]) => {
    const all = [...some.map(({ mechanism }) => mechanism), ...(current.get(user) ?? [])];
    if (all.some((name) => enabled.includes(name))) return [];
    return `${user} cannot authenticate with ${all[0]}: the brokers enable only ${enabled.join()}`;
  });
}

/** Whether deleting the credential closes the connections of the caller or of the nodes. */
export function isInUse(credential: UserCredential, principals: ClusterPrincipals): boolean {
  return roleOf([credential], principals, false) !== undefined;
}

/** Who depends on these credentials of one user. A super user may use any of its mechanisms. */
function roleOf(
  credentials: readonly UserCredential[],
  { caller, mechanism, nodes, superUsers }: ClusterPrincipals,
  isLast: boolean,
): string | undefined {
  const principal = `User:${credentials[0]?.user}`;
  const has = (used: unknown): boolean => credentials.some((one) => one.mechanism === used);
  if (nodes.some((one) => one.principal === principal && has(one.mechanism))) return NODE_ROLE;
  if (principal === caller && has(mechanism)) return "your own user";
  return isLast && superUsers.includes(principal) ? "a super user" : undefined;
}

/** The caller knows the new password, but nodes keep the old one until they are reconfigured. */
async function replacedPassword(
  cluster: Cluster,
  credentials: NonNullable<ProposedChange["setCredential"]>,
  principals: ClusterPrincipals,
): Promise<Consequence[]> {
  const role = roleOf(credentials, principals, true);
  if (role === undefined || credentials[0] === undefined) return [];
  const { user, password } = credentials[0];
  if (role !== NODE_ROLE) {
    const message = `This replaces the password of ${user}, ${role}`;
    return [{ kind: "lockout", needsOverride: false, message }];
  }
  const mechanisms = credentials.map(({ mechanism }) => mechanism);
  const result = await checkPassword(cluster, { user, password, mechanisms });
  if (result === "same") return [];
  const message = `A new password for ${user} locks out ${role} until their JAAS config has it`;
  return [{ kind: "lockout", needsOverride: true, message }];
}

/** An application's user has ACLs. A super user needs none, and a node needs ClusterAction. */
function possiblyPrivileged(users: readonly string[], acls: readonly Acl[] = []): string[] {
  const byPrincipal = Map.groupBy(acls, ({ principal }) => principal);
  const isForNodes = ({ resourceType, operation }: Acl): boolean =>
    resourceType === "cluster" && (operation === "cluster-action" || operation === "all");
  return users.filter((user) => byPrincipal.get(`User:${user}`)?.some(isForNodes) ?? true);
}
