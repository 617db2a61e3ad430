// odradek acls: says who may do what (kafka-acls).

import { Admin } from "@odradek/client";
import { addAcls } from "../acls/add.ts";
import { explainAcls } from "../acls/explain.ts";
import { type AclsAction, type AclsContext, type AclsFlags, actionOf } from "../acls/flags.ts";
import { listAcls } from "../acls/list.ts";
import { removeAcls } from "../acls/remove.ts";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { failureText } from "../failure_text.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { gather } from "../flags/values.ts";
import { addVerbs, type Verbs } from "../grammar/verbs.ts";
import { ALLOW_LOCKOUT } from "../operations/assessed.ts";
import type { Terminal } from "../terminal.ts";

const ACTIONS: Readonly<Record<AclsAction, (context: AclsContext) => Promise<void>>> = {
  add: addAcls,
  remove: removeAcls,
  list: listAcls,
  explain: explainAcls,
};

const ENTRY_FLAGS = [
  "--allow-principal",
  "--deny-principal",
  "--allow-host",
  "--deny-host",
  "--operation",
  "--producer",
  "--idempotent",
  "--consumer",
  "--resource-pattern-type",
  "--allow-lockout",
];

const VERBS: Verbs = {
  add: { help: "add ACLs", flags: ENTRY_FLAGS },
  remove: { help: "remove ACLs, after confirmation", flags: [...ENTRY_FLAGS, "--force"] },
  list: {
    help: "list all ACLs, or those of the specified resources",
    flags: ["--principal", "--resource-pattern-type"],
  },
  explain: {
    help: "show why --principal has or lacks an --operation on a resource",
    flags: ["--principal", "--operation", "--member-of", "--unknown-groups", "--from-host"],
  },
};

export const acls: CliCommand = {
  name: "acls",
  examples: [
    "odradek acls add --allow-principal User:alice --operation Read --topic orders",
    "odradek acls add --allow-principal User:alice --consumer --topic orders --group shop",
    "odradek acls list --topic orders",
    "odradek acls explain --principal User:alice --operation Read --topic orders",
  ],
  describe(program, terminal) {
    addConnectionFlags(program, { withController: true });
    program
      .option("--topic <name>", "a topic, or '*' for all; resource options are repeatable", gather)
      .option("--group <name>", "a group, or '*'", gather)
      .option("--cluster", "the cluster")
      .option("--transactional-id <id>", "a transactional id, or '*'", gather)
      .option("--delegation-token <id>", "a delegation token, or '*'", gather)
      .option("--user-principal <User:name>", "a user, for delegation token operations", gather)
      .option(
        "--resource-pattern-type <type>",
        "literal (default) or prefixed; list and remove also accept any, and match (all " +
          "ACLs that apply to a name)",
      )
      .option("--allow-principal <User:name>", "principal to allow; 'User:*' for all", gather)
      .option("--deny-principal <User:name>", "principal to deny; overrides allow", gather)
      .option("--allow-host <address>", "IP address or CIDR range (default: *)", gather)
      .option("--deny-host <address>", "IP address or CIDR range (default: *)", gather)
      .option("--operation <name>", "Read, Write, Describe, … (default: All)", gather)
      .option("--producer", "Write, Describe and Create on topics, Write on transactional ids")
      .option("--idempotent", "for --producer: IdempotentWrite on the cluster as well")
      .option("--consumer", "Read and Describe on topics, Read on groups")
      .option("--principal <User:name>", "the principal", gather)
      .option("--member-of <name>", "a group in the user's token", gather)
      .option("--unknown-groups", "the token's groups are missing or truncated")
      .option("--from-host <address>", "the client's IP address")
      .option("--force", "do not ask for confirmation")
      .option(...ALLOW_LOCKOUT)
      .option("--json", "output as JSON");
    addVerbs(program, VERBS, (flags: AclsFlags) => run(flags, terminal));
  },
};

async function run(flags: AclsFlags, terminal: Terminal): Promise<void> {
  const action = ACTIONS[actionOf(flags)];
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  try {
    await action({ cluster, admin: new Admin(cluster), flags, terminal });
  } catch (error) {
    // Wrong usage is told as it is, the rest on standard output, as Kafka's tool does.
    if (error instanceof Failure) throw error;
    const message = `Error while executing ACL command: ${failureText(error)}`;
    throw new Failure(message, { to: "stdout", cause: error });
  }
}
