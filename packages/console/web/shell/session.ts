// The browser's part of single sign-on (see server/oidc/flow.ts), and the sign-out.

import type { SessionView } from "../../server/app.ts";
import { asApiError, post, session, signInProblem, updateSession } from "../lib/api.ts";
import { currentPath, replaceUrl, withParams } from "../lib/router.ts";

const RETURN_LENGTH_MAX = 1500;
const SIGN_OUT_TIMEOUT_MS = 15_000;

export async function redirectToProvider(): Promise<void> {
  const here = withParams({});
  const returnTo = (here.length > RETURN_LENGTH_MAX ? currentPath() : here).replace(/^\/+/, "/");
  const { url } = (await post("session.redirect", { returnTo })) as { url: string };
  location.assign(url);
}

/** Loads the session, after completing the sign-in if the provider has just redirected here. */
export async function resumeSession(): Promise<void> {
  if (currentPath() === "/oidc/callback") {
    const query = location.search;
    // The authorization code must not stay in the history.
    replaceUrl("/");
    try {
      replaceUrl(((await post("session.callback", { query })) as { returnTo: string }).returnTo);
    } catch (error) {
      signInProblem.set(asApiError(error).message);
    }
  }
  await updateSession("get");
}

/** Another tab can sign in or out while this one is hidden. Returns a function that stops it. */
export function followSession(): () => void {
  // If the request fails, so will those of the page, which show the error.
  const update = () => document.hidden || updateSession("get").catch(() => undefined);
  document.addEventListener("visibilitychange", update);
  return () => document.removeEventListener("visibilitychange", update);
}

export async function signOut(): Promise<void> {
  const view = (await post(
    "session.close",
    {},
    AbortSignal.timeout(SIGN_OUT_TIMEOUT_MS),
  )) as SessionView & { signOutUrl?: string };
  session.set(view);
  signInProblem.set("");
  if (view.signOutUrl !== undefined) location.assign(view.signOutUrl);
}
