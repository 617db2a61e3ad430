// transactions force-terminate: aborts the open transaction of a transactional id, permanently.

import { unwrap } from "@odradek/client";
import { Failure } from "../failure.ts";
import { type TransactionsContext, trying } from "./context.ts";

export async function forceTerminate(context: TransactionsContext): Promise<void> {
  const { admin, flags, terminal } = context;
  const { transactionalId } = flags;
  if (transactionalId === undefined) throw new Failure("--transactional-id is required");
  const what = `Failed to terminate the transaction of transactional-id \`${transactionalId}\``;
  await trying(what, async () => {
    // Taking over an id creates it, so a mistyped one would seem to have been terminated.
    unwrap((await admin.describeTransactions([transactionalId])).get(transactionalId));
    await admin.terminateTransaction(transactionalId);
  });
  if (flags.json === true) terminal.print(JSON.stringify({ terminated: transactionalId }));
}
