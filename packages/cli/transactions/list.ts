// transactions list: the transactional ids of all coordinators.

import { withLiteralNames } from "@odradek/base/patterns/literal_names";
import { printTabbed, type TransactionsContext, trying } from "./context.ts";

const TITLES = ["TransactionalId", "Coordinator", "ProducerId", "TransactionState"];

export async function listTransactions(context: TransactionsContext): Promise<void> {
  const { admin, flags, terminal } = context;
  const { durationFilter = -1, transactionalIdPattern } = flags;
  const pattern = transactionalIdPattern && withLiteralNames(transactionalIdPattern);
  const openForMs = durationFilter < 0 ? undefined : durationFilter;
  const transactions = await trying("Failed to list transactions", () =>
    admin.listTransactions({ openForMs, pattern }),
  );
  transactions.sort((a, b) => (a.transactionalId < b.transactionalId ? -1 : 1));
  if (flags.json === true) return terminal.print(JSON.stringify({ transactions }));
  const rows = transactions.map((one) => [
    one.transactionalId,
    one.coordinator,
    one.producerId,
    one.state,
  ]);
  printTabbed(context, TITLES, rows);
}
