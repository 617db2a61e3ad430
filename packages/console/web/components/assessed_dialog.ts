// A form that shows the consequences of its change, and requires a confirmation if there are any.

import type { ComponentChild, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { call, type InputOf, type OutputOf, refreshAll } from "../lib/api.ts";
import { div, form, h, input, label, p } from "../lib/dom.ts";
import { hasUnanswered } from "../lib/run_once.ts";
import {
  closeDialog,
  dialogFoot,
  type FormValues,
  Modal,
  showDialog,
  toast,
  useScrolledToEnd,
  useSubmit,
} from "./dialog.ts";
import { errorNotice, loading, notice } from "./states.ts";

type Change = InputOf<"changes.plan">;

interface AssessedFormOptions {
  readonly title: string;
  readonly kind?: "wide";
  readonly description?: string | undefined;
  readonly fields?: ComponentChild;
  readonly submitText: string;
  readonly isDangerous?: boolean;
  /** A change that does not depend on the fields is assessed when the dialog opens. */
  readonly change: Change | ((values: FormValues) => Change);
  /** Warnings about the entered content, which the assessment does not receive. */
  cautions?(values: FormValues): Promise<string[]>;
  /** Returns the message to show afterwards. */
  submit(values: FormValues, isConfirmed: boolean, signal: AbortSignal): Promise<string>;
}

const CHANGED = "The cluster has changed since the preview: review the change, and confirm again";

/** `key` identifies the change, so that a confirmation does not carry over to an edited form. */
type Shown = OutputOf<"changes.plan"> & { readonly key: string };

function assessmentView(shown: Shown): ComponentChild {
  const { key, inherited, warnings, missingPermissions } = shown;
  const box = input({ key: `${key} ${shown.basis}`, type: "checkbox", name: "isConfirmed" });
  return [
    inherited.map((one) => p("", `The new value of ${one.key} is ${one.value || "empty"}.`)),
    missingPermissions.map((text) => notice("error", text)),
    warnings.map((text) => notice("warning", `${text.charAt(0).toUpperCase()}${text.slice(1)}.`)),
    warnings.length > 0 && label("check", box, "Proceed anyway"),
  ];
}

function AssessedDialog(options: AssessedFormOptions): VNode {
  const { title, description, fields, change } = options;
  const [controller] = useState(() => new AbortController());
  const [shown, setShown] = useState<Shown>();
  const [isLoading, setLoading] = useState(typeof change !== "function");
  const sentKey = useRef("");
  const assess = async (proposed: Change, cautions: readonly string[] = []): Promise<Shown> => {
    const assessment = await call("changes.plan", proposed, controller.signal);
    const warnings = [...assessment.warnings, ...cautions];
    return { ...assessment, warnings, key: JSON.stringify([proposed, cautions]) };
  };
  useLayoutEffect(() => {
    // If this fails, submitting assesses the change again and shows the error.
    if (typeof change !== "function") {
      void assess(change)
        .then(setShown, () => undefined)
        .finally(() => setLoading(false));
    }
    return () => controller.abort();
  }, []);
  const { isBusy, error, onSubmit, clearError } = useSubmit(async (values) => {
    const proposed = typeof change === "function" ? change(values) : change;
    const cautions = (await options.cautions?.(values)) ?? [];
    const hasWarned =
      shown?.key === JSON.stringify([proposed, cautions]) && shown.warnings.length > 0;
    if (hasWarned && !values.isChecked("isConfirmed")) {
      throw new Error('Select "Proceed anyway" to make this change');
    }
    // After a lost response, the assessment would see the effect of the first attempt.
    if (sentKey.current !== JSON.stringify([proposed, cautions]) || !hasUnanswered()) {
      const latest = await assess(proposed, cautions);
      const isCovered = hasWarned && latest.basis.every((one) => shown.basis.includes(one));
      if (!isCovered) setShown(latest.warnings.length > 0 ? latest : undefined);
      if (hasWarned && !isCovered) throw new Error(CHANGED);
      if (!hasWarned && latest.warnings.length > 0) return;
      sentKey.current = latest.key;
    }
    toast.set(await options.submit(values, hasWarned, controller.signal));
    if (!controller.signal.aborted) closeDialog();
    refreshAll();
  });
  const ref = useScrolledToEnd(shown, error);
  const body = div(
    { ref, "class": "dialog-body", "aria-live": "polite" },
    description && p("muted", description),
    fields,
    isLoading && loading("Assessing the change"),
    shown && assessmentView(shown),
    error && errorNotice(error),
  );
  const isDangerous = options.isDangerous || Boolean(shown?.warnings.length);
  const foot = dialogFoot(options.submitText, { isDangerous, isBusy, isDisabled: isLoading });
  return h(
    Modal,
    { title, kind: options.kind },
    form({ onSubmit, onInput: clearError }, body, foot),
  );
}

export function showAssessedForm(options: AssessedFormOptions): void {
  showDialog(h(AssessedDialog, options));
}
