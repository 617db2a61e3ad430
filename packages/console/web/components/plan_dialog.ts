// Previews an operation with its equivalent command, and executes exactly the previewed plan.

import type { ComponentChild, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { PlanPreview } from "../../server/routes/operations.ts";
import type { TaskStatus } from "../../server/tasks.ts";
import { asApiError, call, type QueryState, refreshAll } from "../lib/api.ts";
import { div, form, h, h3, input, label, li, ol, p } from "../lib/dom.ts";
import { navigate } from "../lib/router.ts";
import { hasUnanswered } from "../lib/run_once.ts";
import { textButton } from "./basics.ts";
import { commandBlock } from "./code.ts";
import {
  closeDialog,
  dialogFoot,
  FormValues,
  Modal,
  showDialog,
  useScrolledToEnd,
  useSubmit,
} from "./dialog.ts";
import { textField } from "./fields.ts";
import { errorNotice, loading, notice } from "./states.ts";

type FollowUp = (task: TaskStatus) => void;

interface PlanOptions<Plan extends PlanPreview> {
  readonly title: string;
  readonly description: string;
  /** Every change of a field plans again. A function gets the values of the last change. */
  readonly fields?: ComponentChild | ((values: FormValues | undefined) => ComponentChild);
  readonly executeText: string;
  readonly isDangerous?: boolean;
  /** The text of a checkbox that the user must select for each plan. */
  readonly confirmation?: string;
  /** A name that the user must type for each plan. */
  readonly nameToType?: { readonly label: string; readonly name: string };
  /** Runs when the task has ended, in any state. */
  readonly afterwards?: FollowUp;
  plan(values: FormValues, signal: AbortSignal): Promise<Plan>;
  details?(plan: Plan): ComponentChild;
}

const TYPING_MS = 250;

/** By the id of a task that this tab has started. The tray runs each when its task has ended. */
export const followUps = new Map<string, FollowUp | undefined>();

/** Leaves the page of a deleted topic or group, unless the user has already left it. */
export function leaveWhenDone(path: string): FollowUp {
  const { href } = location;
  return ({ state }) => {
    if (state === "done" && location.href === href) navigate(path);
  };
}

/** A confirmation must not replace the plan that it confirms. */
function keepPlan(event: Event): void {
  event.stopPropagation();
}

function confirmationBox(text: string): VNode {
  const box = input({ type: "checkbox", required: true, onInput: keepPlan });
  return label("check confirmation", box, text);
}

function planView(plan: PlanPreview, details: ComponentChild): ComponentChild {
  const { steps, warnings, obstacles, command } = plan;
  return [
    obstacles.map((text) => notice("error", text)),
    steps.length + obstacles.length === 0 && notice("ok", "Nothing to do."),
    steps.length > 0 &&
      div(
        "",
        h3("", "Plan"),
        ol(
          "steps",
          steps.map((step) => li("", step)),
        ),
      ),
    warnings.map((text) => notice("warning", text)),
    details,
    div("", h3("", "Equivalent command"), commandBlock(command)),
  ];
}

type Preview<Plan> = QueryState<Plan> & { readonly isIncomplete?: boolean };

/** Throws for a value that the browser rejects. It would say why only at a submission. */
function checkEntries(element: HTMLFormElement | null): void {
  for (const field of element?.querySelectorAll<HTMLInputElement>("input:invalid") ?? []) {
    const { validity, labels, validationMessage } = field;
    const isUnfinished = validity.valueMissing && !validity.badInput;
    if (!isUnfinished) throw new Error(`${labels?.[0]?.textContent}: ${validationMessage}`);
  }
}

function usePreview<Plan extends PlanPreview>(options: PlanOptions<Plan>) {
  const ref = useRef<HTMLFormElement>(null);
  const [values, setValues] = useState<FormValues | undefined>(undefined);
  const [shown, setPreview] = useState<Preview<Plan>>({});
  // A deferred effect would cancel too late, and show the plan of the previous values.
  useLayoutEffect(() => {
    const controller = new AbortController();
    const show = (state: Preview<Plan>) => controller.signal.aborted || setPreview(state);
    const preview = async (): Promise<void> => {
      try {
        checkEntries(ref.current);
        if (!ref.current?.checkValidity()) show({ isIncomplete: true });
        else show({ data: await options.plan(new FormValues(ref.current), controller.signal) });
      } catch (thrown) {
        show({ error: asApiError(thrown) });
      }
    };
    const timer = setTimeout(preview, values === undefined ? 0 : TYPING_MS);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [values]);
  const onInput = (): void => {
    setPreview({});
    setValues(new FormValues(ref.current as HTMLFormElement));
  };
  return { ...shown, ref, values, onInput };
}

function PlanDialog<Plan extends PlanPreview>(options: PlanOptions<Plan>): VNode {
  const { data: plan, error, isIncomplete, ref, values, onInput } = usePreview(options);
  const { nameToType } = options;
  const execution = useSubmit(async (entered) => {
    if (!plan?.planId) return;
    if (nameToType && entered.text("confirmation") !== nameToType.name) {
      throw new Error(`The name must be ${nameToType.name}`);
    }
    // A rejected plan is replaced by a new preview. One that may have started must stay.
    await call("tasks.start", { id: plan.planId }).catch((thrown: unknown) => {
      if (!hasUnanswered()) onInput();
      throw thrown;
    });
    followUps.set(plan.planId, options.afterwards);
    closeDialog();
    refreshAll();
  });
  const { title, description, fields, executeText, isDangerous } = options;
  const failure = error ?? execution.error;
  const bodyRef = useScrolledToEnd(execution.error, execution.error && plan);
  const body = div(
    { ref: bodyRef, class: "dialog-body" },
    p("muted", description),
    typeof fields === "function" ? fields(values) : fields,
    plan && planView(plan, options.details?.(plan)),
    plan?.planId &&
      nameToType &&
      div({ onInput: keepPlan }, textField("confirmation", nameToType.label, { required: true })),
    isIncomplete
      ? p("muted", "Fill in the fields to see the plan.")
      : !plan && !error && loading("Planning"),
    failure && errorNotice(failure),
    error?.isTransient && div("", textButton("Retry", onInput)),
    Boolean(plan?.obstacles.length) && div("", textButton("Plan again", onInput)),
  );
  const confirmation =
    plan?.planId && options.confirmation && confirmationBox(options.confirmation);
  const isDisabled = !plan?.planId;
  const foot = dialogFoot(executeText, { isDangerous, isDisabled, isBusy: execution.isBusy });
  return h(
    Modal,
    { title, kind: "wide" },
    form({ ref, onInput, onSubmit: execution.onSubmit }, body, confirmation, foot),
  );
}

export function showPlan<Plan extends PlanPreview>(options: PlanOptions<Plan>): void {
  showDialog(h(PlanDialog<Plan>, options));
}
