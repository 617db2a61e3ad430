// Serves metrics and health at `odradek.metrics.listener`. If the port is in use, that is an error
// for a configured address, and a warning for the default one.

import { type Address, addressText, Fault, reason } from "@odradek/base";
import type { MetricsListener } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import { type Answering, healthAnswer } from "./health.ts";
import {
  type HttpAnswer,
  type HttpListening,
  type HttpSecurity,
  type Pages,
  serveHttp,
} from "./http.ts";
import { type Family, withoutDetails } from "./family.ts";
import type { MetricsText } from "./metrics.ts";
import type { NodeMetrics } from "./node_metrics.ts";
import type { TlsFileOutputs } from "./tls_file.ts";

/** The greatest age of an answer. */
const KEPT_MS = 1000;
const KEY = "odradek.metrics.listener";

type Told = Pick<NodeMetrics, "families" | "liveness" | "readiness" | "partitions"> &
  Partial<Pick<NodeMetrics, "setMetricsTls" | "clientMetrics">>;

export interface MetricsPlace {
  /** Undefined: metrics are switched off. */
  readonly listener: MetricsListener | undefined;
  readonly who: Answering;
  /** Ports that this node will open later. */
  readonly taken: readonly number[];
  readonly logger: Logger;
}

/** Starts to serve. Undefined: nothing is served. Throws Fault if a configured port is in use. */
export async function listenForMetrics(
  metrics: Told,
  { listener, who, taken, logger }: MetricsPlace,
): Promise<HttpListening | undefined> {
  if (listener === undefined) return undefined;
  const { host, port, isAskedFor } = listener;
  const security = await securityOf(listener, {
    logger,
    report: (status) => metrics.setMetricsTls?.(status),
  });
  try {
    refuseOwnPort({ host, port }, taken);
    const pages = pagesOf(metrics, who);
    const listening = await serveHttp({ host, port }, pages, security);
    logger.debug(`Metrics are served on ${addressText(listening.address)}`);
    const serve = (other: Address) => serveHttp(other, pages, security);
    const others = await serveOnHosts(listener, serve, logger);
    const close = async (): Promise<void> => {
      await Promise.all([listening, ...others].map((one) => one.close()));
    };
    return { address: listening.address, close };
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    if (isAskedFor) {
      const remedy = `set ${KEY} to another address, or disable metrics with ${KEY}=`;
      throw new Fault(error.kind, `${error.message}; ${remedy}`, { cause: error });
    }
    logger.warn(
      `${error.message}: metrics are disabled on this node; set ${KEY} to a free address`,
    );
    return undefined;
  }
}

/** Binds the `otherHosts`. One that fails does not disable the others. */
async function serveOnHosts(
  { host, otherHosts = [], port }: MetricsListener,
  serve: (address: Address) => Promise<HttpListening>,
  logger: Logger,
): Promise<HttpListening[]> {
  const all: HttpListening[] = [];
  const bound = new Set([host]);
  for (const name of otherHosts) {
    try {
      const { address } = await process.getBuiltinModule("node:dns").promises.lookup(name);
      if (!bound.has(address)) all.push(await serve({ host: address, port }));
      bound.add(address);
    } catch (error) {
      logger.warn(`Metrics are not served on ${name}: ${reason(error)}; set ${KEY}`);
    }
  }
  return all;
}

/** Throws Fault "configuration" for files that cannot be used: nothing is served openly then. */
async function securityOf(
  listener: MetricsListener,
  outputs: TlsFileOutputs,
): Promise<HttpSecurity> {
  const { tokenFile, tlsFile, allowsPlaceholder } = listener;
  // Most nodes have neither, and start without these modules.
  const admits = tokenFile === undefined
    ? undefined
    : await (await import("./token_file.ts")).admitsBearers(tokenFile, allowsPlaceholder);
  const tls = tlsFile === undefined
    ? undefined
    : await (await import("./tls_file.ts")).openTlsFile(tlsFile, outputs);
  return { ...(admits && { admits }), ...(tls && { tls }) };
}

function refuseOwnPort(address: Address, taken: readonly number[]): void {
  if (address.port === 0 || !taken.includes(address.port)) return;
  const where = addressText(address);
  throw new Fault(
    "in use",
    `Cannot serve metrics on ${where}: the port is already used in listeners`,
  );
}

function pagesOf(metrics: Told, who: Answering): Pages {
  const textOf = texts();
  return {
    "/metrics": kept(async () => textOf(await metrics.families())),
    "/public_metrics": kept(async () =>
      textOf(withoutDetails(await metrics.families({ hasDetails: false })))
    ),
    "/client_metrics": () => ({
      status: 200,
      contentType: "text/plain; version=0.0.4; charset=utf-8",
      ...(metrics.clientMetrics?.scrape() ?? { text: "" }),
    }),
    "/livez": () => healthAnswer(metrics.liveness, who),
    "/readyz": () => healthAnswer(metrics.readiness, who),
    // It goes through all partitions.
    "/health/partitions": kept(async () => healthAnswer(await metrics.partitions(), who)),
  };
}

/** Loads the module that makes the text at the first scrape, since many nodes have none. */
function texts(): (families: readonly Family[]) => Promise<HttpAnswer> {
  let making: MetricsText | undefined;
  return async (families) => {
    const { CONTENT_TYPE, MetricsText } = await import("./metrics.ts");
    making ??= new MetricsText();
    return { status: 200, contentType: CONTENT_TYPE, text: await making.body(families) };
  };
}

/** Requests share a response while it is computed, and for a second afterwards. */
function kept<Made>(make: () => Promise<Made>): () => Promise<Made> {
  let last: Promise<Made> | undefined;
  return () => {
    if (last === undefined) {
      last = make();
      // The timer must not keep a stopping node alive.
      const expire = (): void => void setTimeout(() => (last = undefined), KEPT_MS).unref();
      last.then(expire, expire);
    }
    return last;
  };
}
