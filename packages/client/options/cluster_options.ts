// The options of `connect`, with their defaults and checks.

import type { Backoff, BackoffOptions } from "../cluster/backoff.ts";
import { withDefaults, wrongArgument } from "../settings.ts";
import type { TracePropagator } from "../telemetry/trace_headers.ts";
import type { ClientTls } from "../tls_settings.ts";
import type { WarningListener } from "../warning.ts";
import { checkOptions, type OptionNames } from "./check_options.ts";
import type { ClientCredentials } from "./credentials.ts";

export interface ClusterSettings {
  readonly clientId?: string;
  /** Timeout of the first attempt to connect; it doubles with each failure. Default: 10 s. */
  readonly connectTimeoutMs?: number;
  /** Upper limit of the doubled `connectTimeoutMs`. Default: 30 s. */
  readonly connectTimeoutMsMax?: number;
  /** Timeout of one request, from sending it to its response. Default: 30 s. */
  readonly requestTimeoutMs?: number;
  /** Timeout of a call, all its retries included. Default: 60 s. */
  readonly callTimeoutMs?: number;
  /**
   * A connection that has been idle for longer is replaced before its next use, because load
   * balancers and NAT gateways drop idle connections silently. At least 1 s. Default: 3 minutes.
   */
  readonly idleTimeoutMs?: number;
  /** Age at which metadata is refreshed, even if nothing has failed. Default: 5 minutes. */
  readonly metadataAgeMsMax?: number;
  /** Time after which a topic that is no longer used is forgotten. Default: 5 minutes. */
  readonly metadataIdleMsMax?: number;
  /**
   * Time without a metadata response after which the client resolves the bootstrap servers again
   * and reconnects through them (KIP-1102). Default: 5 minutes.
   */
  readonly rebootstrapMs?: number;
  /** The id of the cluster to use. Default: that of the first broker that responds. */
  readonly clusterId?: string;
  /**
   * "strict" (default): each connection must reach the expected cluster and node (KIP-1242).
   * "follow": likewise, but the client switches to the cluster that its bootstrap servers lead to.
   * "off": nothing is verified.
   */
  readonly clusterCheck?: "strict" | "follow" | "off";
  /** Backoff between retries of a call. Default: 100 ms, doubled up to 1 s. */
  readonly retryBackoff?: BackoffOptions;
  /** Backoff between attempts to connect to a node. Default: 50 ms, doubled up to 1 s. */
  readonly reconnectBackoff?: BackoffOptions;
  /** Creates topics on first use, if the brokers allow it. Default: false. */
  readonly autoCreateTopics?: boolean;
  /**
   * The bootstrap servers are controllers (KIP-919). Requests go to the active controller, which
   * does not serve topic metadata. Default: false.
   */
  readonly ofControllers?: boolean;
  /** Called for problems that the client retries. By default `connect` emits process warnings. */
  readonly onWarning?: WarningListener;
  /** Enables and configures TLS. Default: false. */
  readonly tls?: boolean | ClientTls | undefined;
  /** SASL authentication credentials. Default: no SASL. */
  readonly sasl?: ClientCredentials | undefined;
  /** Propagates trace context in record headers. Default: only channel subscribers do. */
  readonly propagator?: TracePropagator | undefined;
}

/** The effective settings. They omit secrets, so they are safe to log. */
export interface ClusterTerms extends Required<Omit<ClusterSettings, NotInTerms>> {
  readonly retryBackoff: Backoff;
  readonly reconnectBackoff: Backoff;
}

type NotInTerms = "propagator" | "sasl" | "tls" | "retryBackoff" | "reconnectBackoff";

const DEFAULTS = {
  clientId: "odradek",
  connectTimeoutMs: 10_000,
  connectTimeoutMsMax: 30_000,
  requestTimeoutMs: 30_000,
  callTimeoutMs: 60_000,
  idleTimeoutMs: 180_000,
  metadataAgeMsMax: 300_000,
  metadataIdleMsMax: 300_000,
  rebootstrapMs: 300_000,
  clusterId: "",
  clusterCheck: "strict",
  retryBackoff: { initialMs: 100, maxMs: 1000 },
  reconnectBackoff: { initialMs: 50, maxMs: 1000 },
  autoCreateTopics: false,
  ofControllers: false,
  onWarning: () => undefined,
} as const satisfies ClusterTerms;

/** With less, a new connection could expire before its first request. */
const IDLE_MS_MIN = 1000;

export const CONNECT_NAMES: OptionNames<ClusterSettings> = {
  of: "connect()",
  known: {
    clientId: true,
    connectTimeoutMs: true,
    connectTimeoutMsMax: true,
    requestTimeoutMs: true,
    callTimeoutMs: true,
    idleTimeoutMs: true,
    metadataAgeMsMax: true,
    metadataIdleMsMax: true,
    rebootstrapMs: true,
    clusterId: true,
    clusterCheck: true,
    retryBackoff: true,
    reconnectBackoff: true,
    autoCreateTopics: true,
    ofControllers: true,
    onWarning: true,
    tls: true,
    sasl: true,
    propagator: true,
  },
  foreign: {
    ssl: "tls",
    securityProtocol: "tls and sasl",
    brokers: "the first argument of connect()",
    bootstrapServers: "the first argument of connect()",
    connectionsMaxIdleMs: "idleTimeoutMs",
    connectionTimeout: "connectTimeoutMs",
    metadataMaxAge: "metadataAgeMsMax",
    metadataMaxAgeMs: "metadataAgeMsMax",
    retry: "retryBackoff and callTimeoutMs",
    retries: "callTimeoutMs",
    retryBackoffMs: "retryBackoff",
    allowAutoTopicCreation: "autoCreateTopics",
    logLevel: "onWarning",
    logCreator: "onWarning",
  },
};

/** Fills in the defaults. Throws Fault "configuration" for an invalid option. */
function backoffOf(
  given: BackoffOptions | undefined,
  of: "retryBackoff" | "reconnectBackoff",
): Backoff {
  const usual = DEFAULTS[of];
  const options = checkOptions(given ?? {}, { of, known: usual });
  const maxMs = Math.max(usual.maxMs, Number(options.initialMs) || 0);
  return withDefaults({ ...usual, maxMs }, options);
}

const TLS_NAMES: OptionNames<ClientTls> = {
  of: "tls",
  known: { ca: true, cert: true, key: true, passphrase: true, verifyHostname: true },
  foreign: { rejectUnauthorized: "ca to trust a certificate", pfx: "cert" },
};

type KeyOfAny<Union> = Union extends unknown ? keyof Union : never;
type AnySasl = { readonly [Name in KeyOfAny<ClientCredentials>]?: unknown };

const SASL_NAMES: OptionNames<AnySasl> = {
  of: "sasl",
  known: {
    mechanism: true,
    username: true,
    password: true,
    isDelegationToken: true,
    token: true,
    extensions: true,
    tokenEndpoint: true,
    clientId: true,
    clientSecret: true,
    scope: true,
    urlEncode: true,
  },
  foreign: { oauthBearerProvider: "token", user: "username" },
};

/** Throws Fault "configuration" for an invalid option. */
export function clusterTerms(given: ClusterSettings): ClusterTerms {
  checkOptions(given, CONNECT_NAMES);
  const { tls, sasl, propagator: _, retryBackoff, reconnectBackoff, ...rest } = given;
  if (tls && tls !== true) checkOptions(tls, TLS_NAMES);
  if (sasl) checkOptions<AnySasl>(sasl, SASL_NAMES);
  const settings: ClusterTerms = withDefaults(DEFAULTS, rest, {
    clusterCheck: ["strict", "follow", "off"],
  });
  if (settings.clusterId !== "" && settings.clusterCheck !== "strict") {
    throw wrongArgument("clusterCheck", settings.clusterCheck, '"strict", since clusterId is set');
  }
  if (settings.idleTimeoutMs < IDLE_MS_MIN) {
    throw wrongArgument("idleTimeoutMs", settings.idleTimeoutMs, `a number >= ${IDLE_MS_MIN}`);
  }
  return {
    ...settings,
    retryBackoff: backoffOf(retryBackoff, "retryBackoff"),
    reconnectBackoff: backoffOf(reconnectBackoff, "reconnectBackoff"),
  };
}
