// Sends the requests of a list of actions, in an order in which none can block a later one.

import {
  type Admin,
  BrokerRefused,
  type Cluster,
  type NewTopic,
  type Outcome,
} from "@odradek/client";
import { refusalOf } from "@odradek/client/refused";
import { randomSalt, SCRAM_MECHANISMS, saltedPassword } from "@odradek/network/security/sasl/scram";
import { AlterUserScramCredentials } from "@odradek/protocol/messages/alter_user_scram_credentials";
import type { UserCredential } from "../assessment/change.ts";
import { isInUse } from "../assessment/credentials.ts";
import { readPrincipals } from "../assessment/reads.ts";
import type { ApplyAction, PasswordCredential, Requests } from "./actions.ts";

export interface Rejection {
  readonly action: ApplyAction;
  readonly error: BrokerRefused;
}

export interface SendOptions {
  /** Sends only the requests that brokers can validate without performing them. */
  readonly validateOnly: boolean;
  readonly signal?: AbortSignal | undefined;
}

type Send<T> = (items: readonly T[]) => Promise<ReadonlyMap<T, Outcome<unknown>>>;

/** Controllers reject a request that needs more than 10,000 metadata records. */
const RECORDS_PER_REQUEST = 5000;
/** The weight of a topic or config change, which limits a request to 100 of them. */
const RESOURCE_RECORDS = 50;

/**
 * Returns the actions that were rejected. After a rejection no request of a later kind is
 * performed, so no topic, user or ACL is deleted unless everything else has succeeded.
 */
export async function sendRequests(
  cluster: Cluster,
  actions: readonly ApplyAction[],
  { validateOnly, signal }: SendOptions,
): Promise<Rejection[]> {
  const { admin } = cluster;
  const rejections: Rejection[] = [];
  const run = async <K extends keyof Requests>(
    kind: K,
    send: Send<Requests[K]>,
    recordsOf: (item: Requests[K]) => number = () => RESOURCE_RECORDS,
  ): Promise<void> => {
    // A request may name a resource only once, so its keys are set and unset in separate ones.
    for (const isDeclared of [true, false]) {
      if (rejections.length > 0 && !validateOnly) return;
      const some = actions.filter(({ declared }) => (declared !== undefined) === isDeclared);
      const owners = new Map(some.flatMap((one) => ownedBy(one, kind)));
      for (const batch of batchesOf([...owners.keys()], recordsOf)) {
        signal?.throwIfAborted();
        for (const [item, error] of await send(batch)) {
          const action = owners.get(item) as ApplyAction;
          if (error instanceof BrokerRefused) rejections.push({ action, error });
        }
      }
    }
  };
  await run("createTopic", (items) => admin.createTopics(items, { validateOnly }), topicRecords);
  await run(
    "addPartitions",
    (items) => admin.createPartitions(items, { validateOnly }),
    topicRecords,
  );
  await run("alterConfig", (items) => admin.alterConfigs(items, { validateOnly }));
  if (validateOnly) return rejections;
  await run("alterQuota", (items) => admin.alterQuotas(items));
  await run(
    "setCredential",
    oneByOne((credential) => setCredential(cluster, credential)),
  );
  // New ACLs and deletions come last, since they can take away the caller's own access.
  await run(
    "createAcl",
    (items) => admin.createAcls(items),
    () => 1,
  );
  await run("deleteTopic", (items) => admin.deleteTopics(items));
  const inUse = await credentialsInUse(cluster, actions);
  const deleteOne = oneByOne<UserCredential>((credential) => deleteCredential(admin, credential));
  await run("deleteCredential", (items) => deleteOne(items.filter((one) => !inUse.has(one))));
  await run(
    "deleteAcl",
    (items) => admin.deleteAcls(items),
    () => 1,
  );
  // No request can follow this one, since it closes the caller's or the nodes' connections.
  return inUse.size === 0 || rejections.length > 0 ? rejections : deleteTogether(cluster, inUse);
}

function ownedBy<K extends keyof Requests>(
  action: ApplyAction,
  kind: K,
): [Requests[K], ApplyAction][] {
  const items: readonly Requests[K][] = action.requests[kind] ?? [];
  return items.map((item) => [item, action]);
}

function topicRecords({ partitions = 1 }: Pick<NewTopic, "partitions">): number {
  return RESOURCE_RECORDS + partitions;
}

function batchesOf<T>(items: readonly T[], recordsOf: (item: T) => number): T[][] {
  const batches: T[][] = [];
  let records = Number.POSITIVE_INFINITY;
  for (const item of items) {
    records += recordsOf(item);
    if (records > RECORDS_PER_REQUEST) {
      batches.push([]);
      records = recordsOf(item);
    }
    batches.at(-1)?.push(item);
  }
  return batches;
}

/** AlterUserScramCredentials accepts one credential of a user in each request. */
function oneByOne<T>(send: (item: T) => Promise<void>): Send<T> {
  return async (items) => {
    const outcomes = new Map<T, Outcome<unknown>>();
    for (const item of items) {
      await send(item).catch((error: unknown) => {
        if (!(error instanceof BrokerRefused)) throw error;
        outcomes.set(item, error);
      });
    }
    return outcomes;
  };
}

function setCredential({ admin, random }: Cluster, credential: PasswordCredential): Promise<void> {
  const { user, mechanism, iterations, password } = credential;
  const salting = { salt: randomSalt(random), iterations };
  const salted = saltedPassword(mechanism, password, salting);
  return admin.alterScramUser({ user, set: [{ mechanism, ...salting, saltedPassword: salted }] });
}

function deleteCredential(admin: Admin, { user, mechanism }: UserCredential): Promise<void> {
  return admin.alterScramUser({ user, unset: [mechanism] });
}

async function credentialsInUse(
  cluster: Cluster,
  actions: readonly ApplyAction[],
): Promise<Map<UserCredential, ApplyAction>> {
  const deletions = actions.flatMap((action) => ownedBy(action, "deleteCredential"));
  if (deletions.length === 0) return new Map();
  const principals = await readPrincipals(cluster);
  return new Map(deletions.filter(([credential]) => isInUse(credential, principals)));
}

/** Sends one request for all credentials. */
async function deleteTogether(
  cluster: Cluster,
  actions: ReadonlyMap<UserCredential, ApplyAction>,
): Promise<Rejection[]> {
  const deletions = [...actions.keys()].map(({ user, mechanism }) => ({
    name: user,
    mechanism: SCRAM_MECHANISMS[mechanism],
  }));
  const { results } = await cluster.persist(() =>
    cluster.ask("any", AlterUserScramCredentials, { deletions, upsertions: [] }),
  );
  return [...actions].flatMap(([credential, action]) => {
    const result = results.find(({ user }) => user === credential.user);
    const error = result && refusalOf(result.errorCode, result.errorMessage);
    return error ? [{ action, error }] : [];
  });
}
