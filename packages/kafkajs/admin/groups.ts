// Lists, describes and deletes groups.

import {
  BrokerRefused,
  deleteGroups as deleteEach,
  listGroups as listAll,
} from "@odradek/client/internal";
import { describeGroup } from "../consumer/describe_group.ts";
import { KafkaJSDeleteGroupsError } from "../errors/admin_errors.ts";
import { protocolError } from "../errors/protocol_errors.ts";
import type { DeleteGroupsResult, GroupDescriptions, GroupOverview } from "../types/groups.ts";
import { type AdminCalls, isPassing } from "./admin_calls.ts";
import { check } from "./checks.ts";

export async function listGroups(calls: AdminCalls): Promise<{ groups: GroupOverview[] }> {
  const listed = await calls.callPatient((cluster) => listAll(cluster));
  return { groups: listed.map(({ groupId, protocolType }) => ({ groupId, protocolType })) };
}

/** A group that does not exist is described as a dead one. */
export async function describeGroups(
  calls: AdminCalls,
  groupIds: readonly string[],
): Promise<GroupDescriptions> {
  const groups = await Promise.all(
    groupIds.map((groupId) =>
      calls.call("describe groups", (cluster) => describeGroup(cluster, groupId), isPassing),
    ),
  );
  return { groups };
}

/** Throws KafkaJSDeleteGroupsError if one of them is still there, or never was. */
export async function deleteGroups(
  calls: AdminCalls,
  groupIds: readonly string[],
): Promise<DeleteGroupsResult[]> {
  check(Array.isArray(groupIds), `Invalid groupIds array ${groupIds}`);
  const wrong = groupIds.find((groupId) => typeof groupId !== "string");
  check(wrong === undefined, `Invalid groupId name: ${JSON.stringify(wrong)}`);
  const outcomes = await calls.callPatient((cluster) => deleteEach(cluster, groupIds));
  const refused = [...outcomes].flatMap(([groupId, outcome]) => {
    if (!(outcome instanceof BrokerRefused)) return [];
    return [{ groupId, errorCode: outcome.code, error: protocolError(outcome.code) }];
  });
  if (refused.length > 0) throw new KafkaJSDeleteGroupsError("Error in DeleteGroups", refused);
  return [...outcomes.keys()].map((groupId) => ({ groupId, errorCode: 0 }));
}
