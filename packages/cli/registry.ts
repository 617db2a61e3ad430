// All commands, grouped by task as help lists them.

import type { CommandEntry, CommandGroup } from "./command.ts";

export const COMMAND_GROUPS: readonly CommandGroup[] = [
  {
    title: "Topics and records",
    commands: [
      {
        name: "topics",
        summary: "create, list, describe, alter and delete topics; show sizes",
        isMain: true,
        tools: ["kafka-topics"],
        load: async () => (await import("./commands/topics.ts")).topics,
      },
      {
        name: "produce",
        aliases: ["console-producer"],
        summary: "produce records to a topic",
        isMain: true,
        tools: ["kafka-console-producer"],
        load: async () => (await import("./commands/produce.ts")).produce,
      },
      {
        name: "consume",
        aliases: ["console-consumer"],
        summary: "consume and print the records of a topic",
        isMain: true,
        tools: ["kafka-console-consumer"],
        load: async () => (await import("./commands/consume.ts")).consume,
      },
      {
        name: "schemas",
        summary: "list, show, register, check and delete schemas in a registry",
        isMain: true,
        load: async () => (await import("./commands/schemas.ts")).schemas,
      },
      {
        name: "get-offsets",
        summary: "show partition offsets: earliest, latest or by timestamp",
        tools: ["kafka-get-offsets"],
        load: async () => (await import("./commands/get_offsets.ts")).getOffsets,
      },
      {
        name: "delete-records",
        summary: "delete the oldest records of partitions",
        tools: ["kafka-delete-records"],
        load: async () => (await import("./commands/delete_records.ts")).deleteRecords,
      },
    ],
  },
  {
    title: "Groups and queues",
    commands: [
      {
        name: "groups",
        aliases: ["consumer-groups"],
        summary: "manage consumer groups: show lag, reset offsets, delete",
        isMain: true,
        tools: ["kafka-consumer-groups"],
        load: async () => (await import("./commands/groups.ts")).groups,
      },
      {
        name: "queues",
        summary: "count the waiting, running, delayed and dead jobs of queues",
        isMain: true,
        load: async () => (await import("./commands/queues.ts")).queues,
      },
      {
        name: "dead-letters",
        summary: "inspect and resend dead-letter records",
        isMain: true,
        load: async () => (await import("./commands/dead_letters.ts")).deadLetters,
      },
      {
        name: "share-consume",
        aliases: ["console-share-consumer"],
        summary: "consume and print records in a share group",
        tools: ["kafka-console-share-consumer"],
        load: async () => (await import("./commands/share_consume.ts")).shareConsume,
      },
      {
        name: "share-groups",
        summary: "manage share groups: show members and lag, reset offsets, delete",
        tools: ["kafka-share-groups"],
        load: async () => (await import("./commands/share_groups.ts")).shareGroups,
      },
      {
        name: "streams-groups",
        summary: "manage streams groups: show tasks and lag, reset offsets, delete",
        tools: ["kafka-streams-groups"],
        load: async () => (await import("./commands/streams_groups.ts")).streamsGroups,
      },
      {
        name: "streams-application-reset",
        summary: "make a Kafka Streams application reprocess its input",
        tools: ["kafka-streams-application-reset"],
        load: async () =>
          (await import("./commands/streams_application_reset.ts")).streamsApplicationReset,
      },
      {
        name: "transactions",
        summary: "inspect transactions and abort hanging ones",
        tools: ["kafka-transactions"],
        load: async () => (await import("./commands/transactions.ts")).transactions,
      },
    ],
  },
  {
    title: "Configuration and security",
    commands: [
      {
        name: "configs",
        summary: "describe and alter dynamic configs, quotas and SCRAM users",
        isMain: true,
        tools: ["kafka-configs"],
        load: async () => (await import("./commands/configs.ts")).configs,
      },
      {
        name: "acls",
        summary: "list, add and remove ACLs (authorization)",
        isMain: true,
        tools: ["kafka-acls"],
        load: async () => (await import("./commands/acls.ts")).acls,
      },
      {
        name: "apply",
        summary: "make topics, configs, users, ACLs and quotas match YAML files",
        isMain: true,
        load: async () => (await import("./commands/apply.ts")).apply,
      },
      {
        name: "export",
        summary: "print topics, configs, users, ACLs and quotas as YAML",
        load: async () => (await import("./commands/export.ts")).exportCommand,
      },
      {
        name: "certificates",
        summary: "create and renew TLS certificates for nodes and clients",
        load: async () => (await import("./commands/certificates.ts")).certificates,
      },
      {
        name: "delegation-tokens",
        summary: "create, renew, expire and describe delegation tokens",
        tools: ["kafka-delegation-tokens"],
        load: async () => (await import("./commands/delegation_tokens.ts")).delegationTokens,
      },
      {
        name: "profile",
        summary: "save the addresses and credentials of clusters under names",
        load: async () => (await import("./commands/profile.ts")).profile,
      },
      {
        name: "completion",
        summary: "print a tab completion script for bash, zsh or fish",
        load: async () => (await import("./commands/completion.ts")).completionOf(COMMANDS),
      },
    ],
  },
  {
    title: "Monitoring and diagnosis",
    commands: [
      {
        name: "health",
        summary: "check a node or the cluster, or whether a node can stop",
        isMain: true,
        load: async () => (await import("./commands/health.ts")).health,
      },
      {
        name: "top",
        summary: "show live traffic by broker, partition and client, and lag",
        isMain: true,
        load: async () => (await import("./commands/top.ts")).top,
      },
      {
        name: "doctor",
        summary: "diagnose why clients cannot connect to a cluster",
        isMain: true,
        load: async () => (await import("./commands/doctor.ts")).doctor,
      },
      {
        name: "report",
        summary: "collect a diagnostic bundle",
        load: async () => (await import("./commands/report.ts")).report,
      },
      {
        name: "log-dirs",
        summary: "show brokers' log directories and their replicas",
        tools: ["kafka-log-dirs"],
        load: async () => (await import("./commands/log_dirs.ts")).logDirs,
      },
      {
        name: "replicas",
        summary: "verify that the replicas of partitions are identical",
        load: async () => (await import("./commands/replicas.ts")).replicas,
      },
      {
        name: "client-metrics",
        summary: "subscribe to the metrics of clients, and show them",
        tools: ["kafka-client-metrics"],
        load: async () => (await import("./commands/client_metrics.ts")).clientMetrics,
      },
      {
        name: "perf",
        summary: "measure producer and consumer performance",
        tools: [
          { tool: "kafka-producer-perf-test", verb: "produce" },
          { tool: "kafka-consumer-perf-test", verb: "consume" },
          { tool: "kafka-e2e-latency", verb: "e2e" },
        ],
        load: async () => (await import("./commands/perf.ts")).perf,
      },
      {
        name: "api-versions",
        summary: "show the API versions that brokers support",
        tools: ["kafka-broker-api-versions"],
        load: async () => (await import("./commands/api_versions.ts")).apiVersions,
      },
      {
        name: "dump-log",
        summary: "print log, index and snapshot files",
        tools: ["kafka-dump-log"],
        load: async () => (await import("./commands/dump_log.ts")).dumpLog,
      },
      {
        name: "metadata-shell",
        summary: "browse a snapshot of the cluster's metadata",
        tools: ["kafka-metadata-shell"],
        load: async () => (await import("./commands/metadata_shell.ts")).metadataShell,
      },
      {
        name: "coordinator-partition",
        aliases: ["cp"],
        summary: "show which __consumer_offsets partition stores a group",
        tools: ["kafka-cp"],
        load: async () =>
          (await import("./commands/coordinator_partition.ts")).coordinatorPartition,
      },
    ],
  },
  {
    title: "Nodes and clusters",
    commands: [
      {
        name: "start",
        summary: "start a broker, a controller or a local cluster",
        isMain: true,
        tools: ["kafka-server-start"],
        load: async () => (await import("./start_command.ts")).startCommand,
      },
      {
        name: "balance",
        summary: "even out replicas and leaders across brokers and disks",
        isMain: true,
        load: async () => (await import("./commands/balance.ts")).balance,
      },
      {
        name: "throwaway",
        summary: "run an in-memory broker for tests, until its parent process exits",
        load: async () => (await import("./commands/throwaway.ts")).throwaway,
      },
      {
        name: "storage",
        summary: "format and inspect log directories",
        tools: ["kafka-storage"],
        load: async () => (await import("./commands/storage.ts")).storage,
      },
      {
        name: "cluster",
        summary: "show the cluster's id and brokers, and unregister brokers",
        tools: ["kafka-cluster"],
        load: async () => (await import("./commands/cluster.ts")).cluster,
      },
      {
        name: "features",
        summary: "show and change the feature levels of the cluster",
        tools: ["kafka-features"],
        load: async () => (await import("./commands/features.ts")).features,
      },
      {
        name: "quorum",
        summary: "describe the controller quorum, change its voters, or recover it",
        tools: ["kafka-metadata-quorum"],
        load: async () => (await import("./commands/quorum.ts")).quorum,
      },
      {
        name: "maintenance",
        summary: "keep partition leadership off a broker",
        load: async () => (await import("./commands/maintenance.ts")).maintenance,
      },
      {
        name: "rolling-restart",
        summary: "restart the nodes one at a time without an outage",
        load: async () => (await import("./commands/rolling_restart.ts")).rollingRestart,
      },
      {
        name: "decommission",
        summary: "remove a node: move its replicas, remove its vote, unregister it",
        load: async () => (await import("./commands/decommission.ts")).decommission,
      },
      {
        name: "reassign-partitions",
        aliases: ["reassign"],
        summary: "reassign partitions between brokers",
        tools: ["kafka-reassign-partitions"],
        load: async () => (await import("./commands/reassign_partitions.ts")).reassignPartitions,
      },
      {
        name: "leader-election",
        summary: "run a preferred or unclean leader election",
        tools: ["kafka-leader-election"],
        load: async () => (await import("./commands/leader_election.ts")).leaderElection,
      },
    ],
  },
  {
    title: "Backup and migration",
    commands: [
      {
        name: "backup",
        summary: "create, list, verify and delete online backups",
        isMain: true,
        load: async () => (await import("./commands/backup.ts")).backup,
      },
      {
        name: "mirror",
        summary: "mirror another cluster with identical offsets",
        isMain: true,
        load: async () => (await import("./commands/mirror.ts")).mirror,
      },
      {
        name: "restore",
        summary: "restore a cluster or one topic from a backup",
        load: async () => (await import("./commands/restore.ts")).restore,
      },
      {
        name: "tiered",
        summary: "show the uploads of tiered topics, and verify their objects",
        load: async () => (await import("./commands/tiered.ts")).tiered,
      },
      {
        name: "migrate",
        summary: "check and guide a node-by-node migration from Kafka, or back",
        load: async () => (await import("./commands/migrate.ts")).migrate,
      },
    ],
  },
];

export const COMMANDS: readonly CommandEntry[] = COMMAND_GROUPS.flatMap(({ commands }) => commands);

export function commandNamed(name: string): CommandEntry | undefined {
  return COMMANDS.find((entry) => entry.name === name || entry.aliases?.includes(name) === true);
}

/**
 * The arguments as `odradek` takes them, for a program that was called by one of Kafka's names:
 * `kafka-topics.sh --list` is `odradek topics --list`.
 */
export function argumentsAs(program: string, args: readonly string[]): readonly string[] {
  const tool = program.replace(/^.*\//, "").replace(/\.sh$/, "");
  // Under Kafka's name, the help has Kafka's flags on a terminal too.
  const rest = args.includes("--help") ? [...args, "--all"] : args;
  for (const { name, tools = [] } of COMMANDS) {
    for (const one of tools) {
      if (one === tool) return [name, ...rest];
      if (typeof one !== "string" && one.tool === tool) return [name, one.verb, ...rest];
    }
  }
  return args;
}
