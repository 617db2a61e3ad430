// Plans and executes `apply`: makes a cluster match a manifest.

import { unlessAborted } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import type { Consequence, InheritedValue } from "../assessment/change.ts";
import { checkPassword } from "../assessment/passwords.ts";
import {
  type OperationContext,
  OperationFailed,
  type OperationPlan,
  waitUntil,
} from "../operation.ts";
import { counted } from "../texts.ts";
import type { ApplyAction, FieldChange, ResourceChange } from "./actions.ts";
import { type ApplyCheckOptions, checkApply } from "./checks.ts";
import { type DifferenceOptions, differenceOf } from "./difference.ts";
import { readState } from "./read_state.ts";
import { type Rejection, sendRequests } from "./requests.ts";
import type { ClusterState, DeclaredState, UserState } from "./state.ts";

export type ApplyOptions = Pick<DifferenceOptions, "passwords"> & ApplyCheckOptions;

export interface ApplyPlan extends OperationPlan {
  readonly changes: readonly ResourceChange[];
  /** The deletions that only `prune` performs. */
  readonly kept: readonly ResourceChange[];
  readonly consequences: readonly Consequence[];
}

/** The requests contain passwords, so they are not part of the plan. */
export interface PreparedApply {
  readonly plan: ApplyPlan;
  execute(context: OperationContext): Promise<void>;
}

/** The time that a broker gets to learn of the changes from the controller. */
const VISIBLE_TIMEOUT_MS = 30_000;

/** Changes nothing. Brokers validate new topics and configs, so that most errors are obstacles. */
export async function prepareApply(
  { cluster, signal }: OperationContext,
  manifest: DeclaredState,
  options: ApplyOptions,
): Promise<PreparedApply> {
  const selection = {
    sections: manifest.sections,
    declared: manifest.resources,
    withAccess: manifest.ownedUsers.size > 0,
  };
  const state = await unlessAborted(readState(cluster, selection), signal);
  const { changed, unknown } = await unlessAborted(
    comparePasswords(cluster, sharedUsers(manifest, state), options),
    signal,
  );
  // A secret that cannot be compared is written. A check would then never report a match.
  const rewritesSecrets = options.mode !== "check";
  const changedPasswords = new Set(rewritesSecrets ? [...changed, ...unknown] : changed);
  const difference = differenceOf(manifest, state, {
    ...options,
    changedPasswords,
    rewritesSecrets,
  });
  const { actions, kept } = difference;
  const checks = await unlessAborted(
    checkApply(cluster, { manifest, state, actions }, options),
    signal,
  );
  const inherited = Map.groupBy(checks.inherited, ({ type, name }) => `${type} ${name}`);
  const rejections = await sendRequests(cluster, actions, { validateOnly: true, signal });
  const changes = actions.map(({ change }) => change);
  const plan: ApplyPlan = {
    clusterId: checks.clusterId,
    steps: changes.map((change) => changeText(change, inherited.get(subjectOf(change)))),
    warnings: [
      ...manifest.warnings,
      ...checks.warnings,
      ...keptWarnings("--prune would delete", kept),
      ...keptWarnings("outside the prefix of --prune, KafkaUsers keep", difference.outOfScope),
      ...prefixWarnings(options, [manifest, state]),
      ...(rewritesSecrets ? [] : uncomparedWarnings(unknown, difference.uncompared)),
    ],
    obstacles: [...difference.obstacles, ...rejections.map(rejectionText), ...checks.obstacles],
    unknown: checks.unknown,
    consequences: checks.consequences,
    changes,
    kept,
  };
  const remaining = async (): Promise<ApplyAction[]> => {
    const settled = { ...options, changedPasswords: new Set<string>(), rewritesSecrets: false };
    return differenceOf(manifest, await readState(cluster, selection), settled).actions;
  };
  return { plan, execute: (context) => execute(context, actions, remaining) };
}

async function execute(
  context: OperationContext,
  actions: readonly ApplyAction[],
  remaining: () => Promise<ApplyAction[]>,
): Promise<void> {
  const { cluster, signal } = context;
  const rejections = await sendRequests(cluster, actions, { validateOnly: false, signal });
  for (const one of rejections) context.report({ type: "warning", message: rejectionText(one) });
  if (rejections.length > 0) {
    const names = rejections.map(({ action }) => subjectOf(action.change));
    const changes = counted("change", names);
    const what = rejections.some(({ error }) => error.error === "REQUEST_TIMED_OUT")
      ? `The cluster did not confirm ${changes}. A change that timed out may still take effect`
      : `The cluster rejected ${changes}. Others may have been made`;
    throw new OperationFailed(`${what}; apply again to see what is left`);
  }
  let left: string[] = [];
  const isVisible = async (): Promise<true | undefined> => {
    left = (await remaining()).map(({ change }) => subjectOf(change));
    return left.length === 0 || undefined;
  };
  try {
    await waitUntil(context, isVisible, {
      timeoutMs: VISIBLE_TIMEOUT_MS,
      everyMs: 50,
      timeoutMessage: () => `it still differs in ${counted("resource", left)}`,
    });
  } catch (error) {
    if (signal.aborted || !(error instanceof Error)) throw error;
    // The changes may have taken away the caller's own permissions.
    const message = `All changes were accepted, but cannot be verified: ${error.message}`;
    context.report({ type: "warning", message });
  }
}

/** The users' existing credentials that are declared. Others may have another password. */
function sharedUsers(manifest: DeclaredState, { users }: ClusterState): UserState[] {
  const declared = new Map(manifest.users.map((one) => [one.name, one.credentials]));
  return users
    .map(({ name, credentials }) => ({
      name,
      credentials: new Map([...credentials].filter(([one]) => declared.get(name)?.has(one))),
    }))
    .filter(({ credentials }) => credentials.size > 0);
}

async function comparePasswords(
  cluster: Cluster,
  users: readonly UserState[],
  { passwords }: ApplyOptions,
): Promise<{ changed: string[]; unknown: string[] }> {
  const changed: string[] = [];
  const unknown: string[] = [];
  for (const { name: user, credentials } of users) {
    const password = passwords.get(user);
    if (password === undefined) continue;
    const check = { user, password, mechanisms: [...credentials.keys()] };
    const result = await checkPassword(cluster, check);
    if (result === "different") changed.push(user);
    else if (result === "unknown") unknown.push(user);
  }
  return { changed, unknown };
}

function uncomparedWarnings(users: readonly string[], configs: readonly string[]): string[] {
  const secrets = [...users.map((user) => `the password of ${user}`), ...configs];
  return secrets.length === 0 ? [] : [`--check cannot compare ${counted("secret", secrets)}`];
}

/** The prefix may be a pattern, or a file name that lacks its -f. */
function prefixWarnings(
  { prune }: ApplyOptions,
  states: readonly (DeclaredState | ClusterState)[],
): string[] {
  if (prune === undefined || prune.prefix === "") return [];
  const names = states.flatMap(({ resources, users, acls = [], quotas }) => [
    ...[...resources, ...users].map(({ name }) => name),
    ...acls.map(({ resourceName }) => resourceName),
    ...quotas.flatMap(({ entity }) => Object.values(entity)),
  ]);
  if (names.some((name) => name?.startsWith(prune.prefix))) return [];
  return [`no name begins with "${prune.prefix}": --prune takes a prefix, not a pattern or a file`];
}

function keptWarnings(lead: string, kept: readonly ResourceChange[]): string[] {
  if (kept.length === 0) return [];
  const names = kept.map((change) =>
    change.action === "delete"
      ? subjectOf(change)
      : `${change.fields.map(({ name }) => name).join(" and ")} of ${subjectOf(change)}`,
  );
  return [`${lead} ${counted("undeclared item", names)}`];
}

/** Names the line of the config key that the broker's message mentions, if there is one. */
function rejectionText({ action: { change, declared }, error }: Rejection): string {
  const words = new Set(error.message.match(/[\w-]+(\.[\w-]+)*/g));
  const index = [...(declared?.config?.keys() ?? [])].findIndex((key) => words.has(key));
  const origin = declared?.origin.replace(
    /\d+$/,
    (line) => `${declared.keyLines?.[index] ?? line}`,
  );
  const text = `cannot ${change.action} ${subjectOf(change)}: ${error.message}`;
  return origin === undefined ? text : `${origin}: ${text}`;
}

function subjectOf({ kind, name }: ResourceChange): string {
  return `${kind === "acl" ? "ACL" : kind} ${name}`;
}

const VERBS = { create: "Create", alter: "Alter", delete: "Delete" } as const;

function changeText(change: ResourceChange, inherited: readonly InheritedValue[] = []): string {
  const { action, kind, fields } = change;
  const text = `${VERBS[action]} ${subjectOf(change)}`;
  if (action === "delete" && kind === "topic") return `${text}, with all its records`;
  const fieldText = ({ name, from, to }: FieldChange): string => {
    if (action === "create") return `${name}=${to}`;
    const value = inherited.find(({ key }) => key === name)?.value;
    const unset = value ? `(unset) [inherits ${value}]` : "(unset)";
    return `${name} ${from ?? "(unset)"} -> ${to ?? unset}`;
  };
  return fields.length === 0 ? text : `${text}: ${fields.map(fieldText).join(", ")}`;
}
