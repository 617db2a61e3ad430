// The sign-in form. The credentials are those of a Kafka user.

import type { VNode } from "preact";
import { useEffect } from "preact/hooks";
import { useSubmit } from "../components/dialog.ts";
import { textField } from "../components/fields.ts";
import { errorNotice } from "../components/states.ts";
import { setTitle, updateSession } from "../lib/api.ts";
import { button, classes, form, h1, img, main, p } from "../lib/dom.ts";

interface SignInProps {
  readonly mechanisms: readonly string[];
  readonly clusterName: string | null;
}

export function SignIn({ mechanisms, clusterName }: SignInProps): VNode {
  const hasTokens = mechanisms.includes("OAUTHBEARER");
  const hasPasswords = mechanisms.some((one) => one !== "OAUTHBEARER");
  const { isBusy, error, onSubmit } = useSubmit((values) => {
    const token = values.text("token");
    const user = { username: values.text("username"), password: values.text("password") };
    return updateSession("open", token === "" ? user : { token });
  });
  useEffect(() => {
    setTitle("Sign in");
    document.querySelector("input")?.focus();
  }, []);
  const required = !(hasTokens && hasPasswords);
  const secret = { type: "password", required } as const;
  return main(
    "centered",
    form(
      { class: "card sign-in", onSubmit },
      img({ src: "/assets/icon.svg", alt: "", width: 40, height: 40 }),
      h1("", `Sign in to ${clusterName ?? "Odradek"}`),
      p("muted", "Use your Kafka credentials. The console can do exactly what your ACLs allow."),
      hasPasswords && textField("username", "Username", { required, autoComplete: "username" }),
      hasPasswords &&
        textField("password", "Password", { ...secret, autoComplete: "current-password" }),
      hasTokens && textField("token", hasPasswords ? "Or an OAuth token" : "OAuth token", secret),
      error && errorNotice(error),
      button({ type: "submit", class: classes("button primary", isBusy && "busy") }, "Sign in"),
    ),
  );
}
