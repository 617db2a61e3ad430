// Whether the listeners of a node can authenticate clients, by the state that its threads publish.
// Readiness, the metrics and the tools all use it.

import type { MechanismSource, ThreadCounters } from "../../counters/thread_counters.ts";

/**
 * Tools request this key alone, with DescribeConfigs for the cluster-wide broker configs. Its value
 * is the JSON of the node's problems. Kafka returns no entry.
 */
export const AUTHENTICATION_KEY = "odradek.authentication.problems";

export interface AuthenticationProblem {
  /** Empty if it concerns all listeners. */
  readonly listener: string;
  /** False: clients can still authenticate. */
  readonly isFailing: boolean;
  /** Whether the listener depends on keys that a restart would lose. */
  readonly isStale?: boolean;
  readonly message: string;
  readonly remedy: string;
}

const FAILURES: readonly (readonly [MechanismSource, problem: string, remedy: string])[] = [
  [
    "jwks",
    "cannot authenticate OAUTHBEARER clients: it has no signing keys (JWKS)",
    "check the provider, sasl.oauthbearer.jwks.endpoint.url and NODE_EXTRA_CA_CERTS",
  ],
  ["keytab", "cannot authenticate GSSAPI clients: its keytab is unusable", "restore the keytab"],
  [
    "config",
    "cannot authenticate the clients of a SASL mechanism: its dynamic config is unusable",
    "correct or delete that config, and restart the node",
  ],
];
const STALE = [
  "cannot refresh its signing keys (JWKS), and uses the last ones",
  "check the provider before you restart the node, which would lose them",
] as const;

export const IGNORED_GROUP_DENIALS: AuthenticationProblem = {
  listener: "",
  isFailing: false,
  message: "it ignores the Deny ACLs of Group: principals, because it reads no groups from tokens",
  remedy: "set odradek.oauth.groups.claim on all nodes, or remove those ACLs",
};

export function authenticationProblems(
  listeners: readonly { readonly name: string }[],
  threads: readonly ThreadCounters[],
): AuthenticationProblem[] {
  return listeners.flatMap(({ name: listener }, index) =>
    FAILURES.flatMap(([source, ...failure]) => {
      const states = threads.flatMap((one) => one.mechanismState(index, source) ?? []);
      // A thread that has just started gets its keys from the others.
      const isFailing = states.length > 0 && states.every((state) => state === "failing");
      if (!isFailing && !states.includes("stale")) return [];
      const [problem, remedy] = isFailing ? failure : STALE;
      const message = `listener ${listener} ${problem}`;
      return { listener, isFailing, isStale: !isFailing, message, remedy };
    }),
  );
}
