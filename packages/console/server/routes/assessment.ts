// Assesses the change of a dialog. The routes that make the change assess it again, so that a
// request that skips the dialog meets the same checks.

import type { Acl, Cluster, QuotaChange } from "@odradek/client";
import { ACL_OPERATION_NAMES } from "@odradek/client/admin/security/acls";
import { HttpError } from "@odradek/http";
import { assessChange, checkInput } from "@odradek/operations/assessment/assess";
import { checkBrokerName } from "@odradek/operations/assessment/broker_name";
import type {
  ChangeAssessment,
  Consequence,
  ProposedChange,
} from "@odradek/operations/assessment/change";
import { readPrincipals } from "@odradek/operations/assessment/reads";
import { readTopicIds } from "@odradek/operations/assumptions";
import type { Unknown } from "@odradek/operations/snapshot/unknown";
import {
  flag,
  list,
  name,
  nullable,
  object,
  oneOf,
  optional,
  type ParsedBy,
  positive,
  text,
} from "../input.ts";
import { route } from "../route.ts";
import { NEW_TOPIC, newTopicOf, rejectStateTopic, topicNamed } from "./topics.ts";

export const ACL_INPUT = {
  principal: name,
  host: text(100, 1),
  permission: oneOf(["allow", "deny"]),
  operation: oneOf(ACL_OPERATION_NAMES),
  resourceType: oneOf([
    "topic",
    "group",
    "cluster",
    "transactional-id",
    "delegation-token",
    "user",
  ]),
  patternType: oneOf(["literal", "prefixed"]),
  resourceName: name,
};
export const USER_INPUT = {
  user: name,
  mechanisms: list(oneOf(["SCRAM-SHA-256", "SCRAM-SHA-512"]), 2),
};
export const PASSWORD_INPUT = { ...USER_INPUT, password: text(1000, 1) };
/** The broker with an empty name stands for all brokers. */
export const CONFIG_RESOURCE = { type: oneOf(["topic", "broker"]), name: text(10_000) };
/** A null value resets the key. */
export const CONFIG_INPUT = {
  ...CONFIG_RESOURCE,
  key: text(1000, 1),
  value: nullable(text(10_000)),
};
/** Null stands for the default of that entity type. */
const ENTITY_NAME = optional(nullable(name));
/** A null value removes the quota. */
export const QUOTA_INPUT = {
  entity: object({ "user": ENTITY_NAME, "client-id": ENTITY_NAME, "ip": ENTITY_NAME }),
  key: text(100, 1),
  value: nullable(positive),
};
export const CONFIRMATION = { isConfirmed: optional(flag) };

const CHANGE = object({
  createTopic: optional(NEW_TOPIC),
  alterConfig: optional(object(CONFIG_INPUT)),
  deleteTopic: optional(name),
  writeRecord: optional(object({ topic: name, kind: oneOf(["new", "copy", "tombstone"]) })),
  createAcl: optional(object(ACL_INPUT)),
  deleteAcl: optional(object(ACL_INPUT)),
  setPassword: optional(object(PASSWORD_INPUT)),
  deleteUser: optional(object(USER_INPUT)),
  setQuota: optional(object(QUOTA_INPUT)),
});
type DialogChange = ParsedBy<typeof CHANGE>;

export function configChangeOf({
  key,
  value,
  ...resource
}: NonNullable<DialogChange["alterConfig"]>) {
  checkBrokerName(resource);
  return { ...resource, ...(value === null ? { unset: [key] } : { set: { [key]: value } }) };
}

export function quotaChangeOf({
  key,
  value,
  ...input
}: NonNullable<DialogChange["setQuota"]>): QuotaChange {
  const given = Object.entries(input.entity).filter(([, one]) => one !== undefined);
  const entity = Object.fromEntries(given);
  return { entity, ...(value === null ? { unset: [key] } : { set: { [key]: value } }) };
}

function proposed(change: DialogChange): ProposedChange {
  const { alterConfig, deleteTopic, createAcl, deleteAcl, setPassword, deleteUser } = change;
  return {
    createTopic: change.createTopic ? [newTopicOf(change.createTopic)] : [],
    alterConfig: alterConfig ? [configChangeOf(alterConfig)] : [],
    alterQuota: change.setQuota ? [quotaChangeOf(change.setQuota)] : [],
    deleteTopic: deleteTopic ? [deleteTopic] : [],
    writeRecord: change.writeRecord ? [change.writeRecord] : [],
    createAcl: createAcl ? [createAcl] : [],
    deleteAcl: deleteAcl ? [deleteAcl] : [],
    setCredential:
      setPassword?.mechanisms.map((mechanism) => ({ ...setPassword, mechanism })) ?? [],
    deleteCredential:
      deleteUser?.mechanisms.map((mechanism) => ({ ...deleteUser, mechanism })) ?? [],
  };
}

/** `sessions.ts` rejects a user, other than a super user, to whom an ACL with a host applies. */
async function consoleLockouts(
  cluster: Cluster,
  acl: Required<Acl> | undefined,
): Promise<Consequence[]> {
  if (acl === undefined || acl.host === "*") return [];
  const { caller = "", callerGroups = [], superUsers } = await readPrincipals(cluster);
  const { principal } = acl;
  if (superUsers.includes(principal)) return [];
  const groups = callerGroups === "unknown" ? [] : callerGroups.map((one) => `Group:${one}`);
  const isOwn = ["User:*", caller, ...groups].includes(principal) && !superUsers.includes(caller);
  const who = principal === "User:*" ? "every user except the super users" : principal;
  const message =
    `An ACL with a host locks ${who} out of the console` +
    (isOwn ? ". That includes you: you could undo it only on the command line" : "");
  return [{ kind: "lockout", needsOverride: isOwn, message }];
}

async function assessDialog(cluster: Cluster, change: DialogChange, isPreview: boolean) {
  const options = { isPreview, isInteractive: isPreview };
  const assessment = await assessChange(cluster, proposed(change), options);
  assessment.consequences.push(...(await consoleLockouts(cluster, change.createAcl)));
  return assessment;
}

function needsConfirmation({ kind, needsOverride }: Consequence): boolean {
  return needsOverride || kind === "lockout";
}

/** Throws HttpError 409 if the change needs a confirmation that it lacks. */
export async function checkChange(
  cluster: Cluster,
  change: DialogChange,
  isConfirmed = false,
): Promise<{ readonly warnings: string[] }> {
  if (isConfirmed) {
    await checkInput(cluster, proposed(change));
    return { warnings: [] };
  }
  const assessment = await assessDialog(cluster, change, false);
  const { consequences, unknown, missingPermissions } = assessment;
  const risks = [...consequences.filter(needsConfirmation), ...unknown];
  // Without the permission, the broker's denial is the more useful error.
  const { type, name: topic = "" } = change.alterConfig ?? {};
  const isHidden = (one: Unknown): boolean =>
    one.cause === "permission" && one.names.includes(topic);
  const isDenied = missingPermissions.length > 0 || (type === "topic" && unknown.some(isHidden));
  if (risks.length > 0 && !isDenied) {
    const messages = risks.map(({ message }) => message).join(". ");
    throw new HttpError(409, `${messages}. Confirm the change to proceed (isConfirmed)`);
  }
  return { warnings: consequences.map(({ message }) => message) };
}

/** What a confirmation covers. It omits the counts of records, which change on a busy cluster. */
async function basisOf(
  cluster: Cluster,
  { alterConfig, writeRecord }: DialogChange,
  { consequences, unknown }: ChangeAssessment,
): Promise<string[]> {
  const topic = alterConfig?.type === "topic" ? alterConfig.name : writeRecord?.topic;
  return [
    ...Object.values(await readTopicIds(cluster, topic === undefined ? [] : [topic])),
    ...consequences.flatMap(
      ({ kind, message, risks }) => risks ?? (kind === "data-loss" ? kind : message),
    ),
    ...unknown.map(({ message }) => message),
  ];
}

const assess = route({
  input: CHANGE,
  needs: ({ writeRecord }) => (writeRecord ? [["Write", "topic", writeRecord.topic]] : []),
  async run(change, context) {
    const { cluster } = context;
    if (change.writeRecord !== undefined) {
      rejectStateTopic(change.writeRecord.topic);
      await topicNamed(context, change.writeRecord.topic);
    }
    const assessment = await assessDialog(cluster, change, true);
    const { consequences, unknown, ...rest } = assessment;
    const warnings = [...consequences, ...unknown].map(({ message }) => message);
    return { ...rest, warnings, basis: await basisOf(cluster, change, assessment) };
  },
});

export const ASSESSMENT_ROUTES = { "changes.plan": assess };
