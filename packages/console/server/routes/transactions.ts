// Lists transactions, and aborts one.

import { BrokerRefused } from "@odradek/client";
import { COMMANDS } from "@odradek/operations/commands";
import { partitionName } from "@odradek/operations/snapshot/snapshot";
import {
  executeTransactionAbort,
  planTransactionAbort,
} from "@odradek/operations/transaction_abort";
import { name, object } from "../input.ts";
import { PAGING, pageOf } from "../paging.ts";
import type { PreparedTask } from "../plans.ts";
import { commandLine, route } from "../route.ts";
import { previewOf } from "./operations.ts";

const OPEN_STATES = ["Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence"];
const PARTITIONS_SHOWN = 4;

const listTransactions = route({
  input: object(PAGING),
  async run(paging, { cluster: { admin, clock } }) {
    const listed = (await admin.listTransactions()).map((one) => {
      return { ...one, rank: OPEN_STATES.includes(one.state) ? 0 : 1 };
    });
    const page = pageOf(listed, paging, ({ transactionalId, state }) => [transactionalId, state]);
    const described = await admin.describeTransactions(page.rows.map((one) => one.transactionalId));
    const rows = page.rows.map((row) => {
      const outcome = described.get(row.transactionalId);
      const details = outcome instanceof BrokerRefused ? undefined : outcome;
      const { state = row.state, startedMs, timeoutMs = null, partitions = [] } = details ?? {};
      const isOpen = OPEN_STATES.includes(state) && startedMs !== undefined;
      return {
        ...row,
        state,
        timeoutMs,
        openMs: isOpen ? Math.max(0, clock.now() - startedMs) : null,
        partitions: partitions.slice(0, PARTITIONS_SHOWN).map(partitionName),
        partitionCount: partitions.length,
      };
    });
    return { ...page, rows };
  },
});

const planAbort = route({
  input: object({ transactionalId: name }),
  needs: ({ transactionalId }) => [["Write", "transactional-id", transactionalId]],
  async run({ transactionalId }, context) {
    const replan = () => planTransactionAbort(context.cluster, transactionalId);
    const plan = await replan();
    const words = COMMANDS.terminateTransaction(transactionalId);
    const task: PreparedTask = {
      title: `Abort the transaction of ${transactionalId}`,
      command: commandLine(context.options, words),
      resources: [{ type: "TransactionalId", name: transactionalId }],
      replan,
      run: (running) => executeTransactionAbort(running, plan),
    };
    return previewOf(plan, task, context);
  },
});

export const TRANSACTION_ROUTES = {
  "transactions.list": listTransactions,
  "transactions.planAbort": planAbort,
};
