// Lists and changes ACLs, SCRAM users and quotas.

import { type AclFilter, BrokerRefused, type QuotaFilter, unwrap } from "@odradek/client";
import { HttpError } from "@odradek/http";
import { randomSalt, SCRAM_ITERATIONS, saltedPassword } from "@odradek/network/security/sasl/scram";
import { explainAccess, problemOfQuery } from "@odradek/operations/acls/explain";
import { quotaEntityText } from "@odradek/operations/assessment/mistakes/limits";
import { readPrincipals } from "@odradek/operations/assessment/reads";
import { flag, list, name, object, optional } from "../input.ts";
import { PAGING, pageOf } from "../paging.ts";
import { route } from "../route.ts";
import {
  ACL_INPUT,
  CONFIRMATION,
  checkChange,
  PASSWORD_INPUT,
  QUOTA_INPUT,
  quotaChangeOf,
  USER_INPUT,
} from "./assessment.ts";

const ACL = object({ ...ACL_INPUT, ...CONFIRMATION });

const listAcls = route({
  /** `topic` selects the ACLs that apply to it, also by a prefix or wildcard. */
  input: object({ ...PAGING, topic: optional(name) }),
  needs: () => [["Describe", "cluster"]],
  async run({ topic, ...paging }, { cluster }) {
    const filter: AclFilter = topic
      ? { resourceType: "topic", resourceName: topic, patternType: "match" }
      : {};
    const acls = await cluster.admin.describeAcls(filter).catch((error: unknown) => {
      if (error instanceof BrokerRefused && error.error === "SECURITY_DISABLED") return undefined;
      throw error;
    });
    const page = pageOf(acls ?? [], paging, (one) => [
      `${one.principal} ${one.resourceType} ${one.resourceName} ${one.operation}`,
      `${one.permission} ${one.operation}`,
      one.patternType,
      one.host,
    ]);
    return { ...page, hasAuthorizer: acls !== undefined };
  },
});

const explainAcls = route({
  input: object({
    principal: name,
    groups: optional(list(name, 10_000)),
    hasUnknownGroups: optional(flag),
    host: optional(ACL_INPUT.host),
    operation: ACL_INPUT.operation,
    resourceType: ACL_INPUT.resourceType,
    resourceName: ACL_INPUT.resourceName,
  }),
  needs: () => [["Describe", "cluster"]],
  async run({ hasUnknownGroups, ...input }, { cluster }) {
    const query = hasUnknownGroups ? { ...input, groups: "unknown" as const } : input;
    const problem = problemOfQuery(query);
    if (problem !== undefined) throw new HttpError(400, problem);
    return await explainAccess(cluster, query);
  },
});

const createAcl = route({
  input: ACL,
  needs: () => [["Alter", "cluster"]],
  change: (acl) => `create ACL ${JSON.stringify(acl)}`,
  async run({ isConfirmed, ...acl }, { cluster }) {
    const result = await checkChange(cluster, { createAcl: acl }, isConfirmed);
    unwrap((await cluster.admin.createAcls([acl])).get(acl));
    return result;
  },
});

const deleteAcl = route({
  input: ACL,
  needs: () => [["Alter", "cluster"]],
  change: (acl) => `delete ACL ${JSON.stringify(acl)}`,
  async run({ isConfirmed, ...acl }, { cluster }) {
    await checkChange(cluster, { deleteAcl: acl }, isConfirmed);
    unwrap((await cluster.admin.deleteAcls([acl])).get(acl));
  },
});

const listUsers = route({
  input: object(PAGING),
  needs: () => [["Describe", "cluster"]],
  async run(paging, { cluster }) {
    const page = pageOf(await cluster.admin.describeScramUsers(), paging, ({ user }) => [user]);
    const { authentication } = await readPrincipals(cluster);
    return { ...page, enabledMechanisms: authentication?.mechanisms ?? null };
  },
});

const setPassword = route({
  input: object({ ...PASSWORD_INPUT, ...CONFIRMATION, isNew: optional(flag) }),
  needs: () => [["Alter", "cluster"]],
  change: ({ user }) => `set the password of ${user}`,
  async run({ user, mechanisms, password, isNew, isConfirmed }, { cluster }) {
    const existing = (await cluster.admin.describeScramUsers()).find((one) => one.user === user);
    if (isNew === true && existing !== undefined) {
      throw new HttpError(409, `User ${user} already exists; use Set password to change it`);
    }
    await checkChange(cluster, { setPassword: { user, mechanisms, password } }, isConfirmed);
    // Kafka rejects a request that changes one user twice.
    for (const mechanism of mechanisms) {
      const { iterations = SCRAM_ITERATIONS.min } =
        existing?.credentials.find((one) => one.mechanism === mechanism) ?? {};
      const salting = { salt: randomSalt(cluster.random), iterations };
      const salted = saltedPassword(mechanism, password, salting);
      const set = [{ mechanism, ...salting, saltedPassword: salted }];
      await cluster.admin.alterScramUser({ user, set });
    }
  },
});

const deleteUser = route({
  input: object({ ...USER_INPUT, ...CONFIRMATION }),
  needs: () => [["Alter", "cluster"]],
  change: ({ user }) => `delete user ${user}`,
  async run({ user, mechanisms, isConfirmed }, { cluster }) {
    await checkChange(cluster, { deleteUser: { user, mechanisms } }, isConfirmed);
    for (const mechanism of mechanisms)
      await cluster.admin.alterScramUser({ user, unset: [mechanism] });
  },
});

const ENTITY_FILTERS: readonly QuotaFilter[] = [
  { "user": undefined },
  { "client-id": undefined },
  { "user": undefined, "client-id": undefined },
  { "ip": undefined },
];

const listQuotas = route({
  input: object(PAGING),
  needs: () => [["DescribeConfigs", "cluster"]],
  async run(paging, { cluster }) {
    const quotas = await Promise.all(
      ENTITY_FILTERS.map((one) => cluster.admin.describeQuotas(one)),
    );
    const rows = quotas.flat().flatMap(({ entity, values }) =>
      Array.from(values, ([key, value]) => ({
        entity,
        label: quotaEntityText(entity),
        key,
        value,
      })),
    );
    return pageOf(rows, paging, ({ label, key }) => [`${label} ${key}`]);
  },
});

const setQuota = route({
  input: object({ ...QUOTA_INPUT, ...CONFIRMATION, isNew: optional(flag) }),
  needs: () => [["AlterConfigs", "cluster"]],
  change: (quota) =>
    `set quota ${quota.key} of ${quotaEntityText(quotaChangeOf(quota).entity)} to ${quota.value}`,
  async run({ isConfirmed, isNew, ...quota }, { cluster }) {
    await checkChange(cluster, { setQuota: quota }, isConfirmed);
    const change = quotaChangeOf(quota);
    const [existing] = isNew ? await cluster.admin.describeQuotas(change.entity) : [];
    const current = existing?.values.get(quota.key);
    if (current !== undefined) {
      const what = `${quota.key} of ${quotaEntityText(change.entity)} is already ${current}`;
      throw new HttpError(409, `The quota ${what}; use Edit to change it`);
    }
    unwrap((await cluster.admin.alterQuotas([change])).get(change));
  },
});

export const ACCESS_ROUTES = {
  "acls.list": listAcls,
  "acls.explain": explainAcls,
  "acls.create": createAcl,
  "acls.delete": deleteAcl,
  "users.list": listUsers,
  "users.setPassword": setPassword,
  "users.delete": deleteUser,
  "quotas.list": listQuotas,
  "quotas.set": setQuota,
};
