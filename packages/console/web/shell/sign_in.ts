// The sign-in page: single sign-on, or the credentials of a Kafka user.

import type { VNode } from "preact";
import { useEffect } from "preact/hooks";
import { useSubmit } from "../components/dialog.ts";
import { textField } from "../components/fields.ts";
import { errorNotice, notice } from "../components/states.ts";
import { setTitle, signInProblem, updateSession } from "../lib/api.ts";
import { button, classes, div, form, h, h1, img, main, p } from "../lib/dom.ts";
import { useShared } from "../lib/store.ts";
import { redirectToProvider } from "./session.ts";

interface SignInProps {
  readonly mechanisms: readonly string[];
  readonly hasSingleSignOn: boolean;
  readonly clusterName: string | null;
}

function ProviderForm(): VNode {
  const { isBusy, error, onSubmit } = useSubmit(redirectToProvider);
  const look = classes("button primary", isBusy && "busy");
  return form(
    { onSubmit },
    error && errorNotice(error),
    button({ type: "submit", class: look }, "Continue with single sign-on"),
  );
}

function CredentialsForm({ mechanisms, hasSingleSignOn }: SignInProps): VNode | null {
  const hasTokens = mechanisms.includes("OAUTHBEARER") && !hasSingleSignOn;
  const hasPasswords = mechanisms.some((one) => one === "PLAIN" || one.startsWith("SCRAM-"));
  const { isBusy, error, onSubmit } = useSubmit((values) => {
    const token = values.text("token");
    const user = { username: values.text("username"), password: values.text("password") };
    return updateSession("open", token === "" ? user : { token });
  });
  if (!hasTokens && !hasPasswords) {
    const text = "The console needs PLAIN, SCRAM or OAUTHBEARER on its security listener.";
    return hasSingleSignOn ? null : notice("error", text);
  }
  const required = !(hasTokens && hasPasswords);
  const secret = { type: "password", required } as const;
  const look = classes("button", !hasSingleSignOn && "primary", isBusy && "busy");
  return form(
    { onSubmit },
    hasSingleSignOn && p("divider muted small", "or with Kafka credentials"),
    hasPasswords && textField("username", "Username", { required, autoComplete: "username" }),
    hasPasswords &&
      textField("password", "Password", { ...secret, autoComplete: "current-password" }),
    hasTokens && textField("token", hasPasswords ? "Or an OAuth token" : "OAuth token", secret),
    error && errorNotice(error),
    button({ type: "submit", class: look }, "Sign in"),
  );
}

export function SignIn(props: SignInProps): VNode {
  const problem = useShared(signInProblem);
  useEffect(() => {
    setTitle("Sign in");
    document.querySelector<HTMLElement>("input, button")?.focus();
  }, []);
  const lead = props.hasSingleSignOn ? "" : "Use your Kafka credentials. ";
  return main(
    "centered",
    div(
      { class: "card sign-in", onSubmit: () => signInProblem.set("") },
      img({ src: "/assets/icon.svg", alt: "", width: 40, height: 40 }),
      h1("", `Sign in to ${props.clusterName ?? "Odradek"}`),
      p("muted", `${lead}The console can do exactly what your ACLs allow.`),
      problem !== "" && notice("error", problem),
      props.hasSingleSignOn && h(ProviderForm, {}),
      h(CredentialsForm, props),
    ),
  );
}
