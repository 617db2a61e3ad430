// The dialogs that change ACLs, users and quotas.

import { showAssessedForm } from "../components/assessed_dialog.ts";
import type { FormValues } from "../components/dialog.ts";
import { checkField, fieldRow, selectField, textField } from "../components/fields.ts";
import { call, type InputOf, type OutputOf } from "../lib/api.ts";
import { sentence } from "../lib/format.ts";
import { quotaValue, withUnit } from "../lib/units.ts";

type AclInput = InputOf<"acls.create">;
type UserRow = OutputOf<"users.list">["rows"][number];
type QuotaRow = OutputOf<"quotas.list">["rows"][number];

export const OPERATIONS: readonly AclInput["operation"][] = [
  "read",
  "write",
  "describe",
  "create",
  "delete",
  "alter",
  "describe-configs",
  "alter-configs",
  "idempotent-write",
  "cluster-action",
  "all",
];
export const RESOURCE_TYPES: readonly AclInput["resourceType"][] = [
  "topic",
  "group",
  "transactional-id",
  "cluster",
];
const MECHANISMS = ["SCRAM-SHA-512", "SCRAM-SHA-256"] as const;

export const QUOTA_KEYS = [
  ["producer_byte_rate", "Produced bytes per second"],
  ["consumer_byte_rate", "Consumed bytes per second"],
  ["request_percentage", "Request time, % of a thread"],
  ["controller_mutation_rate", "Partition changes per second"],
  ["connection_creation_rate", "New connections per second"],
] as const;

export function capitalized(values: readonly string[]): (readonly [string, string])[] {
  return values.map((value) => [value, sentence(value)]);
}

function aclOf(values: FormValues): AclInput {
  const resourceType = values.choice<AclInput["resourceType"]>("resourceType");
  return {
    principal: values.text("principal").trim(),
    host: values.text("host").trim(),
    permission: values.choice("permission"),
    operation: values.choice("operation"),
    patternType: values.choice("patternType"),
    resourceType,
    resourceName: resourceType === "cluster" ? "kafka-cluster" : values.text("resourceName").trim(),
  };
}

export function createAcl(topic?: string): void {
  showAssessedForm({
    title: "Add ACL",
    fields: [
      textField("principal", "Principal", {
        required: true,
        placeholder: "User:alice or Group:sales",
      }),
      fieldRow(
        selectField("permission", "Permission", capitalized(["allow", "deny"])),
        selectField("operation", "Operation", capitalized(OPERATIONS)),
      ),
      fieldRow(
        selectField("resourceType", "Resource type", capitalized(RESOURCE_TYPES)),
        selectField("patternType", "Pattern", capitalized(["literal", "prefixed"])),
      ),
      textField("resourceName", "Resource name", {
        value: topic,
        hint: "* matches all. Not needed for the cluster.",
      }),
      textField("host", "Host", {
        required: true,
        value: "*",
        hint: "A principal with a host ACL cannot use this console.",
      }),
    ],
    submitText: "Add",
    change: (values) => ({ createAcl: aclOf(values) }),
    async submit(values, isConfirmed) {
      await call("acls.create", { ...aclOf(values), isConfirmed });
      return "Added the ACL";
    },
  });
}

export function deleteAcl(acl: AclInput): void {
  const { permission, principal, operation, resourceType, resourceName } = acl;
  const resource =
    acl.patternType === "prefixed"
      ? `every ${resourceType} that starts with ${resourceName}`
      : `${resourceType} ${resourceName}`;
  const host = acl.host === "*" ? "any host" : acl.host;
  showAssessedForm({
    title: "Delete ACL",
    description: `${sentence(permission)} ${principal} to ${operation} ${resource}, from ${host}`,
    submitText: "Delete ACL",
    isDangerous: true,
    change: { deleteAcl: acl },
    async submit(_, isConfirmed) {
      await call("acls.delete", { ...acl, isConfirmed });
      return "Deleted the ACL";
    },
  });
}

function mechanismsOf({ credentials }: UserRow) {
  return MECHANISMS.filter((one) => credentials.some(({ mechanism }) => mechanism === one));
}

type Mechanism = (typeof MECHANISMS)[number];

/** Both are offered if `enabled` is unknown, or has none: users can be added before SCRAM is. */
function offeredMechanisms(enabled: readonly string[] | null | undefined): readonly Mechanism[] {
  const usable = MECHANISMS.filter((one) => enabled?.includes(one));
  return usable.length > 0 ? usable : MECHANISMS;
}

/** An existing user's password is replaced for all its mechanisms, so the old one stops working. */
export function setPassword(
  enabled: readonly string[] | null | undefined,
  existing?: UserRow,
): void {
  const offered = offeredMechanisms(enabled);
  const own = existing ? mechanismsOf(existing) : [];
  const others = offered.filter((one) => !own.includes(one));
  const inputOf = (values: FormValues) => ({
    user: existing?.user ?? values.text("user").trim(),
    mechanisms: existing
      ? [...own, ...others.filter((one) => values.isChecked(one))]
      : [values.choice<Mechanism>("mechanism")],
    password: values.text("password"),
  });
  const isScramOff = enabled && !offered.some((one) => enabled.includes(one));
  showAssessedForm({
    title: existing ? `Set the password of ${existing.user}` : "Add user",
    description: isScramOff
      ? "No listener enables SCRAM yet, so this user cannot authenticate until one does."
      : undefined,
    fields: [
      !existing &&
        fieldRow(
          textField("user", "Name", { required: true }),
          selectField("mechanism", "Mechanism", offered),
        ),
      textField("password", "Password", {
        type: "password",
        required: true,
        autoComplete: "new-password",
      }),
      existing && others.map((one) => checkField(one, `Add ${one}`)),
    ],
    submitText: "Save",
    change: (values) => ({ setPassword: inputOf(values) }),
    async submit(values, isConfirmed) {
      const input = inputOf(values);
      await call("users.setPassword", { ...input, isNew: !existing, isConfirmed });
      return `Saved user ${input.user}`;
    },
  });
}

export function deleteUser(row: UserRow): void {
  const input = { user: row.user, mechanisms: mechanismsOf(row) };
  showAssessedForm({
    title: `Delete ${row.user}`,
    description: "The user can no longer authenticate. Its ACLs and quotas are kept.",
    submitText: "Delete user",
    isDangerous: true,
    change: { deleteUser: input },
    async submit(_, isConfirmed) {
      await call("users.delete", { ...input, isConfirmed });
      return `Deleted user ${row.user}`;
    },
  });
}

const LIMIT = { required: true, hint: "A byte rate can have a unit: 10 MiB" };

type QuotaInput = NonNullable<InputOf<"changes.plan">["setQuota"]>;

function quotaSteps(inputOf: (values: FormValues) => QuotaInput, isNew: boolean) {
  return {
    submitText: "Save",
    change: (values: FormValues) => ({ setQuota: inputOf(values) }),
    async submit(values: FormValues, isConfirmed: boolean) {
      await call("quotas.set", { ...inputOf(values), isNew, isConfirmed });
      return "Saved the quota";
    },
  };
}

function newQuotaOf(values: FormValues): QuotaInput {
  const [user, client, ip] = ["user", "client", "ip"].map((field) => {
    const name = values.text(field).trim();
    return name === "*" ? null : name || undefined;
  });
  const key = values.text("key");
  const value = quotaValue(key, values.text("limit"));
  return { entity: { user, "client-id": client, ip }, key, value };
}

export function setQuota(): void {
  showAssessedForm({
    title: "Add quota",
    description:
      "Name a user, a client id or both, or else an IP address. * sets the default for all.",
    fields: [
      fieldRow(
        textField("user", "User"),
        textField("client", "Client id"),
        textField("ip", "IP address"),
      ),
      fieldRow(selectField("key", "Quota", QUOTA_KEYS), textField("limit", "Limit", LIMIT)),
    ],
    ...quotaSteps(newQuotaOf, true),
  });
}

export function editQuota({ entity, label, key, value }: QuotaRow): void {
  showAssessedForm({
    title: `Edit the quota of ${label}`,
    fields: textField("limit", key, { ...LIMIT, value: withUnit(key, `${value}`) }),
    ...quotaSteps(
      (values) => ({ entity, key, value: quotaValue(key, values.text("limit")) }),
      false,
    ),
  });
}

export function removeQuota({ entity, label, key }: QuotaRow): void {
  const removal = { entity, key, value: null };
  showAssessedForm({
    title: "Remove quota",
    description: `This removes ${key} of ${label}.`,
    submitText: "Remove quota",
    isDangerous: true,
    change: { setQuota: removal },
    async submit(_, isConfirmed) {
      await call("quotas.set", { ...removal, isConfirmed });
      return "Removed the quota";
    },
  });
}
