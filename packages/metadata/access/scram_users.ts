// The SCRAM credentials of users, as the metadata log keeps them (KIP-900): by mechanism and name,
// so that a login or a change finds one of many at once.

import type { MetadataRecord } from "@odradek/protocol/schemas/metadata/mod";
import type { PersistentMap } from "../persistent_map.ts";

export type ScramUserRecord = Extract<
  MetadataRecord,
  { readonly type: "UserScramCredentialRecord" }
>;

/** SCRAM credential records by `scramKey`. */
export type ScramUserRecords = PersistentMap<ScramUserRecord>;

interface WithScramUsers {
  readonly scramUsers: ScramUserRecords;
}

export interface ScramUserKey {
  readonly name: string;
  /** 1 SCRAM-SHA-256, 2 SCRAM-SHA-512. */
  readonly mechanism: number;
}

const MECHANISMS = ["SCRAM-SHA-256", "SCRAM-SHA-512"];

export function applyScramUser<I extends WithScramUsers>(image: I, record: ScramUserRecord): I {
  return { ...image, scramUsers: image.scramUsers.with(scramKey(record), record) };
}

export function applyRemoveScramUser<I extends WithScramUsers>(image: I, user: ScramUserKey): I {
  return { ...image, scramUsers: image.scramUsers.without(scramKey(user)) };
}

/** A user's credential for a mechanism; undefined if there is none. */
export function scramCredentialOf(
  { scramUsers }: WithScramUsers,
  user: ScramUserKey,
): ScramUserRecord | undefined {
  return scramUsers.get(scramKey(user));
}

/** All credentials of a user. */
export function scramCredentialsOfUser(image: WithScramUsers, name: string): ScramUserRecord[] {
  return [1, 2].flatMap((mechanism) => scramCredentialOf(image, { name, mechanism }) ?? []);
}

/** All credentials, sorted by user. */
export function scramCredentialsOf({ scramUsers }: WithScramUsers): ScramUserRecord[] {
  return [...scramUsers.values()].sort((a, b) =>
    a.name === b.name ? a.mechanism - b.mechanism : a.name < b.name ? -1 : 1,
  );
}

/** The user lookup for authentication: the current credentials, by mechanism name. */
export function scramLogins(image: () => WithScramUsers, clusterId: string) {
  return {
    find: (mechanism: string, name: string, isToken: boolean) => {
      if (isToken) return undefined;
      const user = { name, mechanism: MECHANISMS.indexOf(mechanism) + 1 };
      const credential = scramCredentialOf(image(), user);
      return credential && { credential };
    },
    // Who has not logged in does not know it, and it is the same on all nodes.
    inventing: clusterId,
  };
}

function scramKey({ name, mechanism }: ScramUserKey): string {
  return `${mechanism} ${name}`;
}
