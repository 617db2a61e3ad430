// Divides the suites between `npm test`, which must stay below five minutes on two cores, and
// `npm run test:full`, which runs the slow ones.

/** Suites that build packages, install other programs, or restart real clusters repeatedly. */
export const SLOW_SUITES: readonly RegExp[] = [
  /^test\/packaging\//,
  /^test\/habits\/queue_deliveries_test/,
  /^test\/(migration|report)\//,
  /^test\/queues\//,
  /^test\/requests\/long_arrays_test/,
  /^test\/console\/browser_test/,
  /^test\/clients\/(clients|transactions)_test/,
  /^test\/integration\/(start|doctor|dead_letters)_test/,
  /^test\/integration\/(copying|groups|kill|eligible_leaders|coordinator_failover|voters)_test/,
  /^test\/integration\/(identity|offline_directory|failed_directory|streams_groups)_test/,
  /^test\/integration\/(disks|group_tools|handlers|platforms|reactors)\//,
  /^test\/integration\/(consumer_groups|report|replication|quotas|single_roles|readiness)_test/,
  /^test\/integration\/(transaction_failover|transactional_offsets|perf|perf_workload)_test/,
  /^test\/integration\/(outsiders|replicas_verify|local_cluster|reassign|leaderless_stop)_test/,
  /^test\/integration\/registry\/(cluster|node)_test/,
  /^test\/integration\/registry\/(commands|serdes)_test/,
  /^packages\/node\/http\/(supervisor|registry\/parser_thread)_test/,
  /^test\/integration\/observe\/cluster_test/,
  /^test\/security\/(stored_references|turned_away|configurations|tls_changes|ca_rotation)_test/,
  /^test\/security\/(nodes|scram_quorum|planted\/planted_secrets)_test/,
  /^test\/(pages\/|strimzi\/contract_test)/,
  /^test\/simulation\/(cluster\/growth_test|controllers\/scenarios\/)/,
  /^test\/simulation\/cluster\/age\//,
  /^test\/(simulation|integration)\/operations\//,
  /^test\/simulation\/scenarios\/moves_test/,
  /^test\/(simulation|integration)\/balance\//,
  /^packages\/metadata\/balancing\/properties_test/,
  /^test\/simulation\/(groups|queues)\//,
];

export interface Selection {
  /** Selects the slow suites instead of the others. */
  readonly isSlow: boolean;
  /** If there are any, they select the suites whose path contains one of them, slow or not. */
  readonly patterns: readonly string[];
}

export function parseSelection(args: readonly string[]): Selection {
  return { isSlow: args.includes("--slow"), patterns: args.filter((arg) => arg !== "--slow") };
}

export function selectSuites(paths: readonly string[], { isSlow, patterns }: Selection): string[] {
  return paths.filter((path) =>
    patterns.length > 0
      ? patterns.some((pattern) => path.includes(pattern))
      : SLOW_SUITES.some((slow) => slow.test(path)) === isSlow,
  );
}
