// Modal dialogs, one at a time. The browser's dialog element traps and restores the focus.

import type { ComponentChild, RefObject, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { type ApiError, activeSession, asApiError, refreshAll } from "../lib/api.ts";
import { button, classes, dialog, div, form, h, h2, p } from "../lib/dom.ts";
import { forgetUnanswered } from "../lib/run_once.ts";
import { SharedValue, useShared } from "../lib/store.ts";
import { iconButton, textButton } from "./basics.ts";
import { errorNotice } from "./states.ts";

const shown = new SharedValue<ComponentChild>(null);
/** The confirmation of the last action. */
export const toast = new SharedValue("");

export function showDialog(content: ComponentChild): void {
  closeDialog();
  shown.set(content);
}

export function closeDialog(): void {
  // Closing before the element is removed returns the focus to the button that opened it.
  document.querySelector("dialog")?.close();
  shown.set(null);
  // The same change from another dialog is meant as a second one.
  forgetUnanswered();
}

export function DialogHost(): ComponentChild {
  return useShared(shown);
}

interface ModalProps {
  readonly title: string;
  readonly kind?: "wide" | "drawer" | "palette" | undefined;
  readonly onClose?: () => void;
  readonly children?: ComponentChild;
}

export function Modal({ title, kind, onClose = closeDialog, children }: ModalProps): VNode {
  const ref = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    ref.current?.showModal();
    ref.current?.querySelector<HTMLElement>("input, select, textarea")?.focus();
  }, []);
  const close = (): void => {
    ref.current?.close();
    onClose();
  };
  // A click beside a form must not discard what was typed.
  const isLight = kind === "drawer" || kind === "palette";
  const onClick = (event: Event) => isLight && event.target === ref.current && close();
  return dialog(
    { ref, "class": kind, "aria-label": title, "onCancel": close, onClick },
    div(
      "dialog-frame",
      div("dialog-head", h2("", title), iconButton("close", "Close", close)),
      children,
    ),
  );
}

/** The values of a form's fields, by name. */
export class FormValues {
  readonly #entries: FormData;

  constructor(element: HTMLFormElement) {
    this.#entries = new FormData(element);
  }

  text(name: string): string {
    return this.#entries.get(name)?.toString() ?? "";
  }

  /** Undefined if the field is empty. */
  number(name: string): number | undefined {
    return this.text(name) === "" ? undefined : Number(this.text(name));
  }

  /** The value of a select element, whose options have this type. */
  choice<T extends string>(name: string): T {
    return this.text(name) as T;
  }

  isChecked(name: string): boolean {
    return this.#entries.has(name);
  }

  /** The comma-separated items of all fields with this name, without duplicates. */
  list(name: string): string[] {
    const items = this.#entries.getAll(name).join(",").split(",");
    return [...new Set(items.map((item) => item.trim()))].filter((item) => item !== "");
  }

  /** Omits blank lines. */
  lines(name: string): string[] {
    return this.text(name)
      .split(/\r?\n/)
      .filter((line) => line.trim() !== "");
  }

  /** Parses lines of `key=value`. */
  pairs(name: string): ReturnType<typeof parsePair>[] {
    return this.lines(name).map(parsePair);
  }
}

export function parsePair(line: string): { readonly key: string; readonly value: string } {
  const at = line.indexOf("=");
  if (at < 1) throw new Error(`Invalid line "${line}": expected key=value`);
  return { key: line.slice(0, at).trim(), value: line.slice(at + 1).trim() };
}

/** Runs an action from a form, and tracks whether it is in progress or has failed. */
export function useSubmit(submit: (values: FormValues) => Promise<void>) {
  const [state, setState] = useState<{ isBusy: boolean; error?: ApiError }>({ isBusy: false });
  const onSubmit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (state.isBusy) return;
    setState({ isBusy: true });
    try {
      await submit(new FormValues(event.currentTarget as HTMLFormElement));
      setState({ isBusy: false });
    } catch (error) {
      setState({ isBusy: false, error: asApiError(error) });
    }
  };
  const clearError = (): void => setState((last) => (last.error ? { isBusy: false } : last));
  return { ...state, onSubmit, clearError };
}

/** In a long dialog, a new warning or error at its end would appear out of view. */
export function useScrolledToEnd(...notices: readonly unknown[]): RefObject<HTMLDivElement | null> {
  const ref = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (notices.some(Boolean)) ref.current?.scrollTo(0, ref.current.scrollHeight);
  }, notices);
  return ref;
}

export function dialogFoot(
  text: string,
  state: { isDangerous?: boolean | undefined; isBusy?: boolean; isDisabled?: boolean },
): VNode {
  const { isDangerous, isBusy, isDisabled: disabled } = state;
  const look = classes("button primary", isDangerous && "destructive", isBusy && "busy");
  const { clusterId, clusterName } = activeSession();
  return div(
    "dialog-foot",
    p("muted", `Cluster: ${clusterName ? `${clusterName} (${clusterId})` : clusterId}`),
    textButton("Cancel", closeDialog),
    button({ type: "submit", class: look, disabled }, text),
  );
}

interface FormOptions {
  readonly title: string;
  readonly description?: string | undefined;
  readonly fields?: ComponentChild;
  readonly submitText: string;
  readonly isDangerous?: boolean;
  /** Returns the confirmation to show. The signal aborts when the dialog closes. */
  submit(values: FormValues, signal: AbortSignal): Promise<string>;
}

function FormDialog({
  title,
  description,
  fields,
  submitText,
  isDangerous,
  submit,
}: FormOptions): VNode {
  const [controller] = useState(() => new AbortController());
  useLayoutEffect(() => () => controller.abort(), []);
  const { isBusy, error, onSubmit, clearError } = useSubmit(async (values) => {
    toast.set(await submit(values, controller.signal));
    if (!controller.signal.aborted) closeDialog();
    refreshAll();
  });
  const body = div(
    "dialog-body",
    description && p("muted", description),
    fields,
    error && errorNotice(error),
  );
  return h(
    Modal,
    { title },
    form({ onSubmit, onInput: clearError }, body, dialogFoot(submitText, { isDangerous, isBusy })),
  );
}

export function showForm(options: FormOptions): void {
  showDialog(h(FormDialog, options));
}
