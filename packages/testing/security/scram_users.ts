// Stores the SCRAM credentials of the test's users, which are metadata and not configuration.

import { randomBytes } from "node:crypto";
import { type Clock, Fault, type Socket } from "@odradek/base";
import { Peer } from "@odradek/network";
import { SCRAM_MECHANISMS, saltedPassword } from "@odradek/network/security/sasl/scram";
import { errorName } from "@odradek/protocol/errors";
import { AlterUserScramCredentials } from "@odradek/protocol/messages/alter_user_scram_credentials";

const TIMEOUT_MS = 30_000;
/** The minimum that Kafka accepts. */
const ITERATIONS = 4096;

/** Throws Fault "configuration" for a user that cannot be created. */
export async function createScramUsers(
  users: ReadonlyMap<string, string>,
  { socket, clock }: { readonly socket: Socket; readonly clock: Clock },
): Promise<void> {
  const peer = new Peer(socket, { clock, clientId: "test" });
  try {
    // A request can change only one credential of each user.
    for (const mechanism of ["SCRAM-SHA-256", "SCRAM-SHA-512"] as const) {
      const upsertions = [...users].map(([name, password]) => {
        const salting = { salt: randomBytes(16), iterations: ITERATIONS };
        const salted = saltedPassword(mechanism, password, salting);
        return { ...salting, name, mechanism: SCRAM_MECHANISMS[mechanism], saltedPassword: salted };
      });
      const request = { version: 0, body: { deletions: [], upsertions } };
      const response = await peer.ask(AlterUserScramCredentials, request, {
        timeoutMs: TIMEOUT_MS,
      });
      const failed = response.results.find(({ errorCode }) => errorCode !== 0);
      if (failed === undefined) continue;
      const why = failed.errorMessage ?? errorName(failed.errorCode);
      throw new Fault("configuration", `Cannot create user "${failed.user}": ${why}`);
    }
  } finally {
    peer.close();
  }
}
