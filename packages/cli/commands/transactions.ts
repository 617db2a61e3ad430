// odradek transactions: shows transactions and those who write in them, finds those that hang, and
// ends them (kafka-transactions).

import { systemClock } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import { Admin } from "@odradek/client";
import { findHiddenTopics } from "@odradek/operations/snapshot/hidden_topics";
import { type Command, Option } from "commander";
import type { CliCommand } from "../command.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { milliseconds, withUnits } from "../flags/units.ts";
import { integer } from "../flags/values.ts";
import { addVerbNames } from "../grammar/names.ts";
import { warnOfUnknown } from "../operations/unknown.ts";
import type { Terminal } from "../terminal.ts";
import { abortTransaction } from "../transactions/abort.ts";
import type { TransactionsFlags, TransactionsVerb } from "../transactions/context.ts";
import { describeTransaction } from "../transactions/describe.ts";
import { describeProducers } from "../transactions/describe_producers.ts";
import { findHanging } from "../transactions/find_hanging.ts";
import { forceTerminate } from "../transactions/force_terminate.ts";
import { listTransactions } from "../transactions/list.ts";

export const transactions: CliCommand = {
  name: "transactions",
  examples: [
    "odradek transactions list --duration-filter 60000",
    "odradek transactions force-terminate billing-1",
    "odradek transactions find-hanging orders",
    "odradek transactions abort orders --partition 0 --start-offset 1234",
  ],
  describe(program, terminal) {
    // Kafka's tool has them before the verb, people have them behind it as well.
    addConnectionFlags(program);
    program.version(`odradek ${VERSION}`, "-v, --version", "show the version");
    const verb = (name: string, summary: string, carryOut: TransactionsVerb): Command => {
      const command = program.command(name).description(summary);
      addConnectionFlags(command);
      return command
        .option("--json", "output as JSON")
        .action((_, own: Command) => run(own.optsWithGlobals(), terminal, carryOut));
    };
    verb("list", "list transactional ids with the state of their transactions", listTransactions)
      .option(
        "--duration-filter <ms>",
        "only ids whose latest transaction, open or not, began longer ago",
        milliseconds,
      )
      .option("--transactional-id-pattern <pattern>", "only ids that match (RE2)");
    verb(
      "describe",
      "show the transaction of a transactional id",
      describeTransaction,
    ).requiredOption("--transactional-id <id>", "a transactional id");
    const producers = "show the producers that have written to a partition";
    onPartition(verb("describe-producers", producers, describeProducers)).option(
      "--broker-id <id>",
      "the replica to query (default: the leader)",
      integer,
    );
    onPartition(verb("abort", "abort a hanging transaction", abortTransaction))
      .option("--start-offset <offset>", "the transaction's StartOffset", integer)
      .option("--producer-id <id>", "for brokers older than 3.0, with both epochs", integer)
      .option("--producer-epoch <epoch>", "the producer epoch", integer)
      .option("--coordinator-epoch <epoch>", "the coordinator epoch", integer)
      .option("--force", "abort even if the transaction is live or committed at its coordinator");
    verb("find-hanging", "find hanging transactions", findHanging)
      .option("--topic <name>", "search a topic")
      .option("--partition <number>", "search only this partition of the topic", integer)
      .option("--broker-id <id>", "search the replicas of a broker", integer)
      .option(
        "--max-transaction-timeout <minutes>",
        "minimum time since a transaction's last write (default: 15)",
        withUnits("minutes", integer),
      );
    const terminate = "abort the open transaction of a transactional id, and fence its producer";
    verb("force-terminate", terminate, forceTerminate)
      .alias("forceTerminateTransaction")
      .option("--transactional-id <id>", "a transactional id")
      .addOption(new Option("--transactionalId <id>").hideHelp());
    addVerbNames(program, "--transactional-id");
    addVerbNames(program, "--topic");
  },
};

function onPartition(command: Command): Command {
  return command
    .requiredOption("--topic <name>", "the topic")
    .requiredOption("--partition <number>", "the partition", integer);
}

async function run(
  flags: TransactionsFlags,
  terminal: Terminal,
  carryOut: TransactionsVerb,
): Promise<void> {
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  await carryOut({ admin: new Admin(cluster), flags, terminal, now: () => systemClock.now() });
  if (carryOut === findHanging && flags.topic === undefined) {
    warnOfUnknown(await findHiddenTopics(cluster), terminal);
  }
}
