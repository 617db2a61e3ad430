// Assesses the change of a dialog. The routes that make the change assess it again, so that a
// request that skips the dialog meets the same checks.

import type { Cluster } from "@odradek/client";
import { ACL_OPERATION_NAMES } from "@odradek/client/admin/security/acls";
import { HttpError } from "@odradek/http";
import { assessChange } from "@odradek/operations/assessment/assess";
import { checkBrokerName } from "@odradek/operations/assessment/broker_name";
import type {
  ChangeAssessment,
  Consequence,
  ProposedChange,
} from "@odradek/operations/assessment/change";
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
/** A null value resets the key. */
export const CONFIG_INPUT = {
  type: oneOf(["topic", "broker"]),
  name,
  key: text(1000, 1),
  value: nullable(text(10_000)),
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

function proposed(change: DialogChange): ProposedChange {
  const { alterConfig, deleteTopic, createAcl, deleteAcl, setPassword, deleteUser } = change;
  return {
    createTopic: change.createTopic ? [newTopicOf(change.createTopic)] : [],
    alterConfig: alterConfig ? [configChangeOf(alterConfig)] : [],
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

function needsConfirmation({ kind, needsOverride }: Consequence): boolean {
  return needsOverride || kind === "lockout";
}

/** Throws HttpError 409 if the change needs a confirmation that it lacks. */
export async function checkChange(
  cluster: Cluster,
  change: DialogChange,
  isConfirmed = false,
): Promise<{ readonly warnings: string[] }> {
  if (isConfirmed) return { warnings: [] };
  const assessment = await assessChange(cluster, proposed(change), { isPreview: false });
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
    const assessment = await assessChange(cluster, proposed(change), { isPreview: true });
    const { consequences, unknown, ...rest } = assessment;
    const warnings = [...consequences, ...unknown].map(({ message }) => message);
    return { ...rest, warnings, basis: await basisOf(cluster, change, assessment) };
  },
});

export const ASSESSMENT_ROUTES = { "changes.plan": assess };
