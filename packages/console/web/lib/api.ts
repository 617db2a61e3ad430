// Calls the node's API. Pages poll instead of holding an event stream, because a browser opens only
// six connections to a host, for all its tabs together.

import { useEffect, useState } from "preact/hooks";
import type { SessionView } from "../../server/app.ts";
import type { ApiFailure } from "../../server/failures.ts";
import type { ParsedBy } from "../../server/input.ts";
import type { ConsoleRoutes } from "../../server/routes/mod.ts";
import { withBasePath } from "./base_path.ts";
import { currentPath, replaceUrl } from "./router.ts";
import { forgetUnanswered, idempotencyHeaders } from "./run_once.ts";
import { SharedValue, useShared } from "./store.ts";

export type RouteName = keyof ConsoleRoutes;
export type InputOf<Name extends RouteName> = ParsedBy<ConsoleRoutes[Name]["input"]>;
export type OutputOf<Name extends RouteName> = Awaited<ReturnType<ConsoleRoutes[Name]["run"]>>;
export type ActiveSession = Extract<SessionView, { readonly user: string }>;

export class ApiError extends Error {
  /** 0 if the node did not respond. */
  readonly status: number;
  readonly grants: readonly string[];

  constructor(status: number, { message, grants = [] }: Partial<ApiFailure>) {
    super(message ?? `The request failed with status ${status}`);
    this.status = status;
    this.grants = grants;
  }

  get isTransient(): boolean {
    return this.status === 0 || this.status === 429 || this.status >= 500;
  }
}

export function asApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  return new ApiError(400, { message: error instanceof Error ? error.message : String(error) });
}

export const session = new SharedValue<SessionView | undefined>(undefined);
/** Why the sign-in page is shown; empty on a first visit. */
export const signInProblem = new SharedValue("");
/** The time of the first request that got no response; undefined while the node responds. */
export const unreachableSinceMs = new SharedValue<number | undefined>(undefined);
/** Incremented after a change, which makes every query on the page load again. */
const revision = new SharedValue(0);
/** The wait after which the data on the page counts as out of date. */
const OVERDUE_MS = 10_000;
/** The wait after which a query is sent again, since its connection may be dead. */
const QUERY_TIMEOUT_MS = 60_000;
/** A poll that is this late follows an idle period: a hidden tab, or a suspended computer. */
const IDLE_MS = 5000;
let responseCount = 0;

/** Only for components that are rendered after the sign-in. */
export function activeSession(): ActiveSession {
  return session.value as ActiveSession;
}

/** Rejects if a reverse proxy responds in place of the node, whose own errors are JSON. */
async function fetchFromNode(name: string, request: RequestInit): Promise<Response> {
  const response = await fetch(withBasePath(`/api/${name}`), request);
  const isJson = response.headers.get("content-type")?.startsWith("application/json");
  if (response.status >= 502 && !isJson) throw new Error(response.statusText);
  return response;
}

export function setTitle(title: string): void {
  document.title = [title, session.value?.clusterName, "Odradek"].filter(Boolean).join(" · ");
}

export function refreshAll(): void {
  revision.set(revision.value + 1);
}

const NO_RESPONSE = "The node that serves this console is not responding";
const MAY_HAVE_RUN =
  "The response was lost, so the change may have run. Confirm it again in this dialog to get " +
  "the result: it runs only once";

export async function post(name: string, input: unknown, signal?: AbortSignal): Promise<unknown> {
  const view = session.value;
  const isChange = view?.user != null && view.changeRoutes.includes(name);
  const once = isChange ? idempotencyHeaders(name, input, view.nodeId) : {};
  // The node rejects the call if another tab has since signed in as another user.
  const user = view?.user?.toWellFormed();
  const headers = {
    "content-type": "application/json",
    ...(user !== undefined && { "odradek-user": encodeURIComponent(user) }),
    ...once,
  };
  const request = { method: "POST", headers, body: JSON.stringify(input), signal: signal ?? null };
  const lost = (): never => {
    if (!signal?.aborted) unreachableSinceMs.set(unreachableSinceMs.value ?? Date.now());
    throw new ApiError(0, { message: isChange ? MAY_HAVE_RUN : NO_RESPONSE });
  };
  const response = await fetchFromNode(name, request).catch(lost);
  responseCount++;
  if (unreachableSinceMs.value !== undefined) unreachableSinceMs.set(undefined);
  const body = await response.json().catch(response.ok ? lost : () => ({}));
  // The node checks its limits before it looks for an earlier attempt.
  if (isChange && response.status !== 429) forgetUnanswered(once["idempotency-key"]);
  if (response.ok) return body;
  throw new ApiError(response.status, body);
}

export async function updateSession(verb: "get" | "open", input = {}): Promise<void> {
  const view = (await post(`session.${verb}`, input)) as SessionView;
  // The overview would only show this user a denial.
  if (view.user !== null && !view.mayInspect && currentPath() === "/") replaceUrl("/topics");
  if (view.user === null && session.value?.user)
    signInProblem.set("Your session has ended. Sign in again.");
  session.set(view);
}

export async function call<Name extends RouteName>(
  name: Name,
  input: InputOf<Name>,
  signal?: AbortSignal,
): Promise<OutputOf<Name>> {
  try {
    return (await post(name, input, signal)) as OutputOf<Name>;
  } catch (error) {
    if (error instanceof ApiError && error.status === 401) await updateSession("get");
    throw error;
  }
}

/** Runs `task` until the signal aborts, `everyMs` after each run and only in a visible tab. */
export async function poll(task: () => Promise<void>, everyMs: number, signal: AbortSignal) {
  while (!signal.aborted) {
    await task();
    if (!Number.isFinite(everyMs)) return;
    await new Promise((resolve) => setTimeout(resolve, everyMs));
    while (document.hidden && !signal.aborted) {
      await new Promise((resolve) => {
        document.addEventListener("visibilitychange", resolve, { once: true, signal });
      });
    }
  }
}

/** A frozen node keeps its connections open, so its requests neither fail nor complete. */
function whenOverdue(report: (error: ApiError) => void, signal: AbortSignal) {
  const [sentMs, countBefore] = [Date.now(), responseCount];
  return setTimeout(() => {
    if (signal.aborted) return;
    const isSilent = responseCount === countBefore;
    if (isSilent) unreachableSinceMs.set(unreachableSinceMs.value ?? sentMs);
    const message = `No response for ${OVERDUE_MS / 1000} seconds; still waiting`;
    report(new ApiError(isSilent ? 0 : 504, { message }));
  }, OVERDUE_MS);
}

export interface QueryState<T> {
  /** The last result. It outlives a transient error and a change of the input. */
  readonly data?: T | undefined;
  readonly error?: ApiError | undefined;
}

export function useQuery<Name extends RouteName>(
  name: Name,
  input: InputOf<Name>,
  everyMs = 3000,
): QueryState<OutputOf<Name>> {
  const [state, setState] = useState<QueryState<OutputOf<Name>>>({});
  const key = JSON.stringify([name, input, everyMs, useShared(revision)]);
  useEffect(() => {
    const controller = new AbortController();
    const polling = new AbortController();
    const { signal } = controller;
    const markOutdated = (error: ApiError): void =>
      setState((last) => (last.data ? { ...last, error } : last));
    let dueAtMs = Infinity;
    const load = async (): Promise<void> => {
      const wasIdle = Date.now() - dueAtMs > IDLE_MS;
      if (wasIdle) markOutdated(new ApiError(504, { message: "Refreshing" }));
      const watchdog = whenOverdue(markOutdated, signal);
      try {
        const timeout = AbortSignal.timeout(QUERY_TIMEOUT_MS);
        const data = await call(name, input, AbortSignal.any([signal, timeout]));
        if (!signal.aborted) setState({ data });
      } catch (thrown) {
        const error = asApiError(thrown);
        // Brokers log every denial, so a denied query is not repeated.
        if (error.status === 403) polling.abort();
        if (!signal.aborted)
          setState(({ data }) => ({ error, data: error.isTransient ? data : undefined }));
      } finally {
        clearTimeout(watchdog);
        dueAtMs = Date.now() + everyMs;
      }
    };
    void poll(load, everyMs, AbortSignal.any([signal, polling.signal]));
    return () => controller.abort();
  }, [key]);
  return state;
}
