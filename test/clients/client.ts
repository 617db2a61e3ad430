// A client library as the scenario knows it.

import type { ClientGroups } from "./groups/scenarios.ts";
import type { ClientSecurity } from "./security.ts";
import type { ClientShare } from "./share/scenarios.ts";

export interface Client {
  readonly name: string;
  /** The compressions that it writes, as its program takes their names. */
  readonly codecs: readonly string[];
  /** It does not number its records: what is sent again may be in the log twice. */
  readonly mayRepeat: boolean;
  /** Absent: no program of ours has transactions with it. */
  readonly transactions?: ClientTransactions | undefined;
  /** Absent: the library does not have the consumer group protocol (KIP-848), or is not tested. */
  readonly groups?: ClientGroups | undefined;
  /** Absent: the library has no share consumer (KIP-932), or is not tested. */
  readonly share?: ClientShare | undefined;
  /** Other ways to log in that its program has, beside a password over TLS. */
  readonly logins?: readonly ClientSecurity[];
  /** Into an empty folder. Tells the version. */
  install(folder: string): Promise<string>;
  /** What runs its program, installed in the folder. */
  command(folder: string): readonly string[];
}

/** A library whose records and transactions have other tests. */
export type GroupsOnlyClient = Pick<Client, "name" | "install" | "groups" | "share">;

export interface ClientTransactions {
  /** Its reader hides only some of the aborted transactions. */
  readonly showsAborted?: boolean;
  /** What runs the program that has transactions, installed in the folder. */
  command(folder: string): readonly string[];
}
