// What the console shows if it cannot load or end the session, which then stays alive.

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { textButton } from "../components/basics.ts";
import { closeDialog, Modal, showDialog } from "../components/dialog.ts";
import { errorNotice } from "../components/states.ts";
import { type ApiError, asApiError, updateSession } from "../lib/api.ts";
import { div, h, h1, main, p } from "../lib/dom.ts";
import { signOut } from "./session.ts";

export function SessionError(props: { readonly error: ApiError }): VNode {
  const [error, setError] = useState(props.error);
  const attempt = (work: () => Promise<void>) => () =>
    void work().catch((thrown: unknown) => setError(asApiError(thrown)));
  return main(
    "centered",
    div(
      "card sign-in",
      h1("", "The console is unavailable"),
      p("muted", "This has not signed you out."),
      errorNotice(error),
      textButton(
        "Retry",
        attempt(() => updateSession("get")),
        { kind: "primary" },
      ),
      textButton("Sign out", attempt(signOut)),
    ),
  );
}

export async function signOutOrExplain(): Promise<void> {
  try {
    await signOut();
  } catch (thrown) {
    const body = div("dialog-body", errorNotice(asApiError(thrown)));
    const retry = (): void => {
      closeDialog();
      void signOutOrExplain();
    };
    const foot = div("dialog-foot", textButton("Retry", retry, { kind: "primary" }));
    showDialog(h(Modal, { title: "You may still be signed in" }, body, foot));
  }
}
